using System.Text;
using Failover.Bench.SideBySide.Contestants;

namespace Failover.SideBySide.Tests;

public sealed class RespClientTests
{
    [Fact]
    public void Commands_are_lists_of_strings_with_their_lengths() =>
        Assert.Equal(
            "*2\r\n$4\r\nKEYS\r\n$1\r\n*\r\n*1\r\n$4\r\nPING\r\n"u8,
            RespClient.Encode(["KEYS", "*"], ["PING"])
        );

    [Theory]
    [InlineData("+OK\r\n", "OK")]
    [InlineData(":-7\r\n", "-7")]
    [InlineData("-READONLY no\r\n", "-READONLY no")]
    [InlineData("$5\r\na\r\nbc\r\n", "a\r\nbc")]
    [InlineData("$-1\r\n", "$-1")]
    [InlineData("*3\r\n$4\r\nname\r\n*1\r\n:1\r\n$0\r\n\r\n", "name 1 ")]
    public async Task Answers_of_every_kind_are_text(string bytes, string expected)
    {
        using var answers = new StreamReader(new MemoryStream(Encoding.ASCII.GetBytes($"{bytes}+next\r\n")));

        Assert.Equal(expected, await RespClient.Answer(answers, CancellationToken.None));
        Assert.Equal("next", await RespClient.Answer(answers, CancellationToken.None));
    }
}
