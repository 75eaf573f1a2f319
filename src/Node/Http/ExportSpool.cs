namespace Failover.Node.Http;

/// <summary>Keeps rendered items on disk until the client has read them. Each run is a temporary file, and the runs are merged.</summary>
internal sealed class ExportSpool(string directory) : IDisposable
{
    private readonly List<FileStream> _runs = [];

    /// <param name="lines">In key order, and with no key of another run.</param>
    public void Add(IEnumerable<ExportLine> lines, CancellationToken cancellation)
    {
        var run = PrivateFiles.OpenTemporary(directory, "export", 64 << 10);
        _runs.Add(run);
        using var writer = new BinaryWriter(run, System.Text.Encoding.UTF8, leaveOpen: true);
        foreach (var (key, json, isLastPart, continues) in lines)
        {
            cancellation.ThrowIfCancellationRequested();
            writer.Write(key.Length);
            writer.Write(key.Span);
            writer.Write(json.Length);
            writer.Write(json.Span);
            writer.Write(isLastPart);
            writer.Write(continues);
        }
    }

    public IEnumerable<ExportLine> Merge()
    {
        var heads = new PriorityQueue<(ExportLine Line, IEnumerator<ExportLine> Run), Bytes>();
        _runs.ForEach(run => Advance(Read(run).GetEnumerator()));
        while (heads.TryDequeue(out var head, out _))
        {
            yield return head.Line;
            Advance(head.Run);
        }

        void Advance(IEnumerator<ExportLine> run)
        {
            if (run.MoveNext())
                heads.Enqueue((run.Current, run), run.Current.Key);
        }
    }

    public void Dispose() => _runs.ForEach(run => run.Dispose());

    private static IEnumerable<ExportLine> Read(FileStream run)
    {
        var length = run.Length;
        run.Position = 0;
        using var reader = new BinaryReader(run, System.Text.Encoding.UTF8, leaveOpen: true);
        while (run.Position < length)
            yield return new(new Bytes(ReadBytes()), ReadBytes(), reader.ReadBoolean(), reader.ReadBoolean());

        byte[] ReadBytes() => reader.ReadBytes(reader.ReadInt32());
    }
}
