using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>Builds a string within the budget of one library call.</summary>
internal sealed class StringBuffer(Budget budget) : IBufferWriter<byte>
{
    private byte[] _bytes = [];
    private int _length;

    public void Append(char latin1)
    {
        GetSpan(1)[0] = (byte)latin1;
        _length++;
    }

    public void Append(string latin1) => Advance(Encoding.Latin1.GetBytes(latin1, GetSpan(latin1.Length)));

    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(GetSpan(bytes.Length));
        _length += bytes.Length;
    }

    public LuaString Build() => LuaString.Copy(_bytes.AsSpan(0, _length), budget);

    public void Advance(int count) => _length += count;

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        budget.Spend(Budget.Step + sizeHint / 4);
        var needed = (long)_length + Math.Max(1, sizeHint);
        if (needed > _bytes.Length)
        {
            var size = Math.Max(needed, 64 + 2L * _bytes.Length);
            budget.Reserve(size - _bytes.Length);
            Array.Resize(
                ref _bytes,
                size <= Array.MaxLength ? (int)size : throw new LuaException("string length overflow")
            );
        }

        return _bytes.AsMemory(_length);
    }
}
