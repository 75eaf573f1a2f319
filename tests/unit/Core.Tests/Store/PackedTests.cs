using Failover.Core.Store;

namespace Failover.Core.Tests.Store;

public sealed class PackedTests
{
    [Theory]
    [InlineData(0, "00")]
    [InlineData(127, "7F")]
    [InlineData(128, "8001")]
    [InlineData(16_384, "808001")]
    [InlineData(long.MaxValue, "FFFFFFFFFFFFFFFF7F")]
    [InlineData(-1, "FFFFFFFFFFFFFFFFFF01")]
    public void A_number_is_a_varint(long number, string hex)
    {
        var bytes = new byte[16];
        var writer = new PackedWriter(bytes);
        writer.Write(number);
        var reader = new PackedReader(bytes);

        Assert.Equal(hex, Convert.ToHexString(bytes, 0, writer.Length));
        Assert.Equal(number, reader.ReadNumber());
        Assert.Equal(writer.Length, reader.At);
    }

    [Theory]
    [InlineData("80")]
    [InlineData("FFFFFFFFFFFFFFFFFF")]
    [InlineData("FFFFFFFFFFFFFFFFFFFF01")]
    public void A_truncated_or_overlong_number_is_invalid(string hex) =>
        Assert.Throws<InvalidDataException>(() => new PackedReader(Convert.FromHexString(hex)).ReadNumber());
}
