using System.Buffers;
using System.Buffers.Binary;

namespace Failover.Transport.Peers;

/// <summary>The bytes waiting for one connection: a batch in flight, and the next one. Not thread-safe.</summary>
/// <param name="maxBytes">No message is accepted while this much is buffered, so one message may exceed it.</param>
internal sealed class SendQueue(long maxBytes)
{
    private ArrayBufferWriter<byte> _next = new();
    private ArrayBufferWriter<byte> _inFlight = new();
    private int _sent;

    public bool TryAdd(int prefix, ReadOnlySpan<byte> message)
    {
        if (_next.WrittenCount + _inFlight.WrittenCount - _sent >= maxBytes)
            return false;
        var frame = _next.GetSpan(sizeof(int) + message.Length);
        BinaryPrimitives.WriteInt32LittleEndian(frame, prefix);
        message.CopyTo(frame[sizeof(int)..]);
        _next.Advance(sizeof(int) + message.Length);
        return true;
    }

    /// <returns>The bytes to send now, valid until <see cref="Advance"/>; empty if there are none.</returns>
    public ReadOnlyMemory<byte> Peek()
    {
        if (_inFlight.WrittenCount == 0)
            (_next, _inFlight) = (_inFlight, _next);
        return _inFlight.WrittenMemory[_sent..];
    }

    public void Advance(int sent)
    {
        if ((_sent += sent) < _inFlight.WrittenCount)
            return;
        _sent = 0;
        _inFlight.ResetWrittenCount();
        if (_inFlight.Capacity > Math.Min(16 << 20, maxBytes / 4))
            _inFlight = new();
    }
}
