using System.Globalization;
using System.Text;

namespace Failover.Bench.SideBySide.Workloads;

/// <summary>Finds the end of a batch of RESP2 replies without decoding them.</summary>
internal struct ReplyCounter(int expected)
{
    private int _missing = expected;
    private int _scanned;

    /// <param name="received">All bytes of the batch so far.</param>
    /// <exception cref="InvalidOperationException">A reply is an error.</exception>
    public bool IsComplete(ReadOnlySpan<byte> received)
    {
        while (_scanned < received.Length && received[_scanned..].IndexOf((byte)'\n') is > 0 and var end)
        {
            var line = received.Slice(_scanned, end - 1);
            _scanned += end + 1;
            _missing--;
            switch ((char)line[0])
            {
                case '-':
                    throw new InvalidOperationException(Encoding.UTF8.GetString(line));
                case '$' when line[1] != '-':
                    _scanned += int.Parse(line[1..], CultureInfo.InvariantCulture) + "\r\n".Length;
                    break;
                case '*' when line[1] != '-':
                    _missing += int.Parse(line[1..], CultureInfo.InvariantCulture);
                    break;
            }
        }

        return _missing == 0 && _scanned == received.Length;
    }
}
