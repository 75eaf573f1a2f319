using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Failover.Node.Feed;

/// <summary>A reusable buffer of change records: header, key, value. One thread appends; any thread reads published records.</summary>
/// <remarks>Small values are copied, because the store reuses their pages.</remarks>
internal sealed class HistoryBlock(int capacity, LargeValues large)
{
    public const int Capacity = 128 << 10;

    private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(capacity);
    private int _last;

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    public struct Header
    {
        /// <summary>Set on the last record of each log entry; zero on the others.</summary>
        public Position Entry;
        public int KeyLength;
        public ushort ValueLength;

        /// <summary>The record holds a number of <see cref="LargeValues"/> instead of the value.</summary>
        public bool IsLarge;
        public ushort Partition;
        public byte Kind;
        public byte Type;
    }

    private static int HeaderBytes => Unsafe.SizeOf<Header>();

    public int Length { get; private set; }

    public int Size => _bytes.Length;

    /// <summary>For each partition, the last sequence that may have records before this block.</summary>
    public List<long> Preceding { get; } = [];

    /// <summary>A block that is being read is not reused.</summary>
    public int Readers { get; set; }

    public static int SizeOf(in Item item) =>
        HeaderBytes + item.Key.Length + (item.Value.IsLarge ? sizeof(long) : item.Value.Bytes.Length);

    public bool TryAppend(int partition, ChangeKind kind, in Item item)
    {
        var size = SizeOf(item);
        if (size > _bytes.Length - Length)
            return false;

        var record = _bytes.AsSpan(Length, size);
        var key = item.Key.Span;
        var payload = record[(HeaderBytes + key.Length)..];
        var isLarge = item.Value.IsLarge;
        MemoryMarshal.AsRef<Header>(record) = new Header
        {
            KeyLength = key.Length,
            ValueLength = (ushort)payload.Length,
            IsLarge = isLarge,
            Partition = (ushort)partition,
            Kind = (byte)kind,
            Type = item.Value.Type?.Tag ?? 0,
        };
        key.CopyTo(record[HeaderBytes..]);
        if (isLarge)
            MemoryMarshal.Write(payload, large.Add(item.Value));
        else
            item.Value.Bytes.Span.CopyTo(payload);
        (_last, Length) = (Length, Length + size);
        return true;
    }

    public void EndEntry(Position entry) => HeaderAt(_last).Entry = entry;

    public void Clear()
    {
        Length = 0;
        Preceding.Clear();
    }

    public ref Header HeaderAt(int at) => ref MemoryMarshal.AsRef<Header>(_bytes.AsSpan(at));

    public ReadOnlySpan<byte> KeyAt(int at) => _bytes.AsSpan(at + HeaderBytes, HeaderAt(at).KeyLength);

    public int Next(int at)
    {
        ref var header = ref HeaderAt(at);
        return at + HeaderBytes + header.KeyLength + header.ValueLength;
    }

    public FeedEvent.Change CopyAt(int at)
    {
        var header = HeaderAt(at);
        var payload = _bytes.AsSpan(at + HeaderBytes + header.KeyLength, header.ValueLength);
        Value? value =
            (ChangeKind)header.Kind != ChangeKind.Written ? null
            : header.IsLarge ? large.Find(DataType.Of(header.Type), MemoryMarshal.Read<long>(payload))
            : new Value(DataType.Of(header.Type), new Bytes(payload.ToArray()));
        return new(new Bytes(KeyAt(at).ToArray()), value, Expired: (ChangeKind)header.Kind == ChangeKind.Expired);
    }
}
