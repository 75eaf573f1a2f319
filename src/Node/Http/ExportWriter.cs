using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;

namespace Failover.Node.Http;

/// <summary>Completes the lines of one export with their links and checksums, and sends them in batches.</summary>
/// <param name="lastKeys">See <see cref="ExportLines.FindLastKeys"/>. Null writes no links.</param>
internal sealed class ExportWriter(Dictionary<string, Bytes>? lastKeys, bool hasChecksums)
{
    private const int BatchBytes = 64 << 10;
    private const int MaxDigits = 10;

    private readonly ArrayBufferWriter<byte> _batch = new();

    /// <summary>Where the part of the current line begins that <see cref="_checksum"/> does not cover yet.</summary>
    private int _unchecked;
    private uint _checksum;

    private static ReadOnlySpan<byte> First => ",\"first\":true"u8;

    public async Task Write(IEnumerable<ExportLine> lines, PipeWriter body, CancellationToken cancellation)
    {
        var (count, previous) = (0L, default(ExportLine));
        foreach (var line in lines)
        {
            // An object stays open until the next key is known.
            if (count > 0 && !previous.Continues)
            {
                AddLinks(previous, line.Key, isFirst: count == 1);
                CloseLine();
            }

            _batch.Write(line.Continues ? line.Json.Span : line.Json.Span[..^1]);
            (count, previous) = (count + 1, line);
            if (_batch.WrittenCount >= BatchBytes)
                await Send(body, cancellation);
        }

        if (count == 1 && hasChecksums)
            _batch.Write(First);
        if (count > 0)
            CloseLine();
        await Send(body, cancellation);
    }

    private void AddLinks(in ExportLine line, Bytes next, bool isFirst)
    {
        if (lastKeys is null)
            return;
        if (isFirst)
            _batch.Write(First);
        _batch.Write(",\"next\":"u8);
        BackupLinks
            .To(next.ToString())
            .TryFormat(_batch.GetSpan(MaxDigits), out var length, provider: CultureInfo.InvariantCulture);
        _batch.Advance(length);
        foreach (var group in line.IsLastPart ? BackupLinks.Groups : [])
        {
            if (!lastKeys.TryGetValue(group, out var last) || last != line.Key)
                continue;
            _batch.Write(new Bytes($",\"rest\":\"{group}\"").Span);
            return;
        }
    }

    private void CloseLine()
    {
        if (hasChecksums)
            BackupChecksum.WriteField(_batch, Checksum.Of(_batch.WrittenSpan[_unchecked..], _checksum));
        _batch.Write("}\n"u8);
        (_unchecked, _checksum) = (_batch.WrittenCount, 0);
    }

    private async ValueTask Send(PipeWriter body, CancellationToken cancellation)
    {
        if (hasChecksums)
            (_unchecked, _checksum) = (0, Checksum.Of(_batch.WrittenSpan[_unchecked..], _checksum));
        await body.WriteAsync(_batch.WrittenMemory, cancellation);
        _batch.ResetWrittenCount();
    }
}
