namespace Failover.Fixtures;

/// <summary>A file's bytes, and what of them is not synced.</summary>
internal sealed class SimulatedContent
{
    private const int SectorBytes = 512;

    /// <summary>Writes, and changes of the length, which have no bytes.</summary>
    private readonly List<(int Offset, byte[]? Bytes)> _unsynced = [];
    private byte[] _durable = [];
    private byte[] _bytes = [];

    public IReadOnlyCollection<byte> Bytes => _bytes;

    public void Write(int offset, byte[] bytes)
    {
        Copy(bytes, ref _bytes, offset);
        _unsynced.Add((offset, bytes));
    }

    public void SetLength(int length)
    {
        Array.Resize(ref _bytes, length);
        _unsynced.Add((length, null));
    }

    public void Sync()
    {
        foreach (var (offset, written) in _unsynced)
        {
            if (written is null)
                Array.Resize(ref _durable, offset);
            else
                Copy(written, ref _durable, offset);
        }
        _unsynced.Clear();
    }

    /// <summary>
    /// As on Linux, the sectors that did not reach the disk stay readable, but count as clean: no later sync writes them.
    /// A change of the length is in the journal, and stays pending.
    /// </summary>
    public void FailSync(Random random)
    {
        _durable = PartlySynced(random, share: random.Next(2) == 0 ? 0.0 : random.NextDouble());
        _unsynced.Clear();
        _unsynced.Add((_bytes.Length, null));
    }

    public SimulatedContent AfterPowerFailure(Random random)
    {
        var bytes = PartlySynced(random, share: random.Next(3) == 0 ? 1.0 : random.NextDouble());
        return new SimulatedContent { _bytes = bytes, _durable = [.. bytes] };
    }

    private byte[] PartlySynced(Random random, double share)
    {
        byte[] bytes = [.. _durable];
        foreach (var (offset, written) in _unsynced)
        {
            if (written is null && random.NextDouble() < share)
                Array.Resize(ref bytes, offset);
            for (var at = 0; at < written?.Length; )
            {
                var count = Math.Min(SectorBytes - ((offset + at) % SectorBytes), written.Length - at);
                if (random.NextDouble() < share)
                    Copy(written.AsSpan(at, count), ref bytes, offset + at);
                at += count;
            }
        }
        return bytes;
    }

    private static void Copy(ReadOnlySpan<byte> bytes, ref byte[] into, int offset)
    {
        if (into.Length < offset + bytes.Length)
            Array.Resize(ref into, offset + bytes.Length);
        bytes.CopyTo(into.AsSpan(offset));
    }
}
