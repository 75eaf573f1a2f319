using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Failover.Storage.Disk;

namespace Failover.Client.Api;

/// <summary>
/// The input of an import, which is read twice: to validate it, and to apply it. It is opened only once, because a pipe cannot be read
/// again and a scheduled export may replace a file meanwhile.
/// </summary>
internal sealed class ImportFile : IDisposable
{
    private readonly FileStream _file;
    private readonly string _name;

    private ImportFile(FileStream file, string name) => (_file, _name) = (file, name);

    private static ReadOnlySpan<byte> GzipHeader => [0x1F, 0x8B];

    /// <param name="name">The file's name in messages.</param>
    public static async Task<ImportFile> OpenAsync(string path, string name, CancellationToken cancel)
    {
        if (Directory.Exists(path))
            throw new CommandException($"{name} is a directory; name a file written by export");
        // Opening a named pipe blocks until it has a writer.
        var file = await Task.Run(() => File.OpenRead(path), cancel).WaitAsync(cancel);
        return file.CanSeek ? new(file, name) : await CopyAsync(file, name, cancel);
    }

    /// <summary>Copies the input to a temporary file, and closes it.</summary>
    public static async Task<ImportFile> CopyAsync(Stream input, string name, CancellationToken cancel)
    {
        var copy = PrivateFiles.OpenTemporary(Path.GetTempPath(), "failover-import");
        try
        {
            // A read from an idle pipe ignores the cancellation token.
            await input.CopyToAsync(copy, cancel).WaitAsync(cancel);
            await input.DisposeAsync();
            return new(copy, name);
        }
        catch
        {
            await copy.DisposeAsync();
            throw;
        }
    }

    /// <summary>Reads from the beginning.</summary>
    /// <exception cref="CommandException">The file is not a backup; the message names the line.</exception>
    public IAsyncEnumerable<MapLine> Lines(bool ignoreUnknownFields, bool ignoreChecksums, CancellationToken cancel)
    {
        Span<byte> header = stackalloc byte[GzipHeader.Length];
        if (header[..RandomAccess.Read(_file.SafeFileHandle, header, 0)].SequenceEqual(GzipHeader))
            throw new CommandException(
                $"{_name} is compressed; use `zcat FILE | failover import -`; nothing was applied"
            );
        _file.Position = 0;
        var input = PipeReader.Create(_file, new(bufferSize: 64 << 10, leaveOpen: true));
        return MarkParts(MapLine.ReadAsync(input, _name, ignoreUnknownFields, ignoreChecksums, cancel), cancel);
    }

    public void Dispose() => _file.Dispose();

    private static async IAsyncEnumerable<MapLine> MarkParts(
        IAsyncEnumerable<MapLine> lines,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        MapLine? previous = null;
        await foreach (var line in lines.WithCancellation(cancel))
        {
            if (previous is not null)
                yield return line.Part > 1 ? previous with { HasMore = true } : previous;
            previous = line;
        }

        if (previous is not null)
            yield return previous;
    }
}
