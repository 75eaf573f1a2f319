using System.Buffers;
using System.IO.MemoryMappedFiles;

namespace Failover.Node.Feed;

/// <summary>Collects the parts of a batch of watch events. A large batch goes to a temporary file, and takes no heap.</summary>
internal sealed class IncomingBatch(string directory) : IDisposable
{
    private const int MaxHeapBytes = 256 << 10;

    private readonly PackedBuffer _buffer = new(maxRetainedBytes: 0);
    private FileStream? _file;
    private IMemoryOwner<byte>? _mapping;

    /// <summary>Ends the previous batch, if it was taken.</summary>
    /// <exception cref="IOException">The batch cannot be stored.</exception>
    public void Add(ReadOnlySpan<byte> part)
    {
        if (_mapping is not null)
            Dispose();
        _buffer.Add(part);
        if (_file is null && _buffer.Length <= MaxHeapBytes)
            return;

        var file = _file ?? CreateFile();
        var length = file.Position + _buffer.Length;
        if (length > int.MaxValue)
            throw new IOException("its JSON exceeds 2 GiB");
        if (new DriveInfo(directory).AvailableFreeSpace < 4 * length)
            throw new IOException("the disk of the data directory is nearly full");
        file.Write(_buffer.Take().Span);
    }

    /// <returns>The whole batch. It is valid until the next <see cref="Add"/>.</returns>
    public Bytes Take() => _file is null ? _buffer.Take() : new Bytes((_mapping = new Mapping(_file)).Memory);

    public void Dispose()
    {
        _mapping?.Dispose();
        _file?.Dispose();
        (_mapping, _file) = (null, null);
    }

    private FileStream CreateFile()
    {
        try
        {
            return _file = PrivateFiles.OpenTemporary(directory, "watch");
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException(denied.Message, denied);
        }
    }

    private sealed unsafe class Mapping : MemoryManager<byte>
    {
        private readonly MemoryMappedViewAccessor _view;
        private readonly int _length;

        public Mapping(FileStream file)
        {
            const MemoryMappedFileAccess Access = MemoryMappedFileAccess.Read;
            using var map = MemoryMappedFile.CreateFromFile(
                file,
                null,
                0,
                Access,
                HandleInheritability.None,
                leaveOpen: true
            );
            (_view, _length) = (map.CreateViewAccessor(0, 0, Access), (int)file.Length);
        }

        private byte* Start
        {
            get
            {
                ObjectDisposedException.ThrowIf(_view.SafeMemoryMappedViewHandle.IsClosed, this);
                return (byte*)_view.SafeMemoryMappedViewHandle.DangerousGetHandle();
            }
        }

        public override Span<byte> GetSpan() => new(Start, _length);

        public override MemoryHandle Pin(int elementIndex = 0) => new(Start + elementIndex);

        public override void Unpin() { }

        protected override void Dispose(bool disposing) => _view.Dispose();
    }
}
