using Failover.Core.Store.Pages;

namespace Failover.Node.Routing;

/// <summary>Receives another node's map into a temporary file, from which it is loaded in pieces that fit into memory.</summary>
/// <remarks>The router adds the chunks. The requester loads them once the request has ended.</remarks>
internal sealed class MapSpool(string directory) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly List<int> _lengths = [];
    private Task _written = Task.CompletedTask;
    private FileStream? _file;
    private long _attempt;
    private bool _isDisposed;

    public bool IsEmpty => _lengths.Count == 0;

    /// <summary>Writes a chunk in the background.</summary>
    /// <param name="attempt">The request's ID. A retry has a new one, and starts over.</param>
    public Task Add(long attempt, Bytes chunk)
    {
        var startsOver = attempt != _attempt;
        _attempt = attempt;
        return _written = Write(_written, startsOver, chunk);
    }

    /// <summary>Waits for the chunks of the attempt that succeeded, and forgets any others.</summary>
    /// <exception cref="IOException">One of them could not be written.</exception>
    public async Task Complete(long attempt)
    {
        await _written.ConfigureAwait(false);
        if (attempt != _attempt)
            _lengths.Clear();
    }

    /// <summary>The keys, in maps that the caller must unpin. A key is never split.</summary>
    /// <param name="pieceBytes">The size at which a map ends.</param>
    /// <param name="maxBytes">The size that no map may exceed.</param>
    /// <exception cref="InsufficientMemoryException">A single key exceeds it.</exception>
    public IEnumerable<StoredMap> Load(PagePool? pages, long pieceBytes, long maxBytes)
    {
        var (piece, buffer) = (new ReplicatedMap(pages), new PackedBuffer());
        try
        {
            _file!.Position = 0;
            foreach (var length in _lengths)
            {
                var chunk = buffer.GetMemory(length)[..length];
                _file.ReadExactly(chunk.Span);
                if (piece.Size >= pieceBytes && MapCodec.LastKeyOffset(chunk) is { } offset)
                {
                    MapCodec.Load(piece.Entries, chunk[..offset]);
                    chunk = chunk[offset..];
                    yield return Take(piece);
                }

                MapCodec.Load(piece.Entries, chunk);
                if (piece.Size > maxBytes)
                    throw new InsufficientMemoryException(
                        "a value does not fit into this node's free memory; export through the primary of its partition"
                    );
            }

            yield return Take(piece);
        }
        finally
        {
            piece.Free();
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _file?.Dispose();
        }
    }

    /// <summary>Moves the keys to a snapshot. The clock stays, because the deadlines of later keys refer to it.</summary>
    private static StoredMap Take(ReplicatedMap piece)
    {
        var snapshot = piece.Snapshot();
        piece.Entries.Clear();
        return snapshot;
    }

    private async Task Write(Task previous, bool startsOver, Bytes chunk)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            if (_isDisposed)
                return;
            _file ??= PrivateFiles.OpenTemporary(directory, "export");
            if (startsOver)
            {
                _file.Position = 0;
                _lengths.Clear();
            }

            _file.Write(chunk.Span);
            _lengths.Add(chunk.Length);
        }
    }
}
