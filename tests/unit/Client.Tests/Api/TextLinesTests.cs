using System.Text;
using Failover.Client.Api;

namespace Failover.Client.Tests.Api;

public sealed class TextLinesTests
{
    private const string Names = "ñ=Núñez\r\nsnow=☃\n\n😀=1";

    public static TheoryData<string, bool> Encodings =>
        new()
        {
            { "utf-8", false },
            { "utf-8", true },
            { "utf-16", true },
            { "utf-16BE", true },
        };

    [Theory]
    [MemberData(nameof(Encodings))]
    public async Task Text_is_read_as_editors_on_any_system_save_it(string name, bool hasMark)
    {
        var encoding = Encoding.GetEncoding(name);

        var lines = await Read([.. hasMark ? encoding.GetPreamble() : [], .. encoding.GetBytes(Names)]);

        Assert.Equal([new(1, "ñ=Núñez"), new(2, "snow=☃"), new(3, ""), new(4, "😀=1")], lines);
    }

    [Fact]
    public async Task A_line_in_another_encoding_is_named_with_what_it_seems_to_say_and_spoils_no_other()
    {
        var lines = await Read([.. "a\n"u8, .. Encoding.Latin1.GetBytes("Núñez\n"), .. "ñ"u8]);

        Assert.Equal(
            [new(1, "a"), new(2, "", "invalid UTF-8, probably Windows-1252: 'Núñez'; save it as UTF-8"), new(3, "ñ")],
            lines
        );
    }

    [Fact]
    public async Task A_bare_carriage_return_ends_no_line() =>
        Assert.Equal([new(1, "10%\r100%"), new(2, "done")], await Read([.. "10%\r100%\r\ndone\n"u8]));

    [Fact]
    public async Task Invalid_utf_16_spoils_only_its_own_line()
    {
        byte[] unpairedSurrogate = [0x00, 0xD8];
        var utf16 = Encoding.Unicode;

        var lines = await Read([
            .. utf16.GetBytes("\uFEFFa\n"),
            .. unpairedSurrogate,
            .. utf16.GetBytes("\n\uFFFD\n"),
            0x61,
        ]);

        const string Problem = "invalid UTF-16: a character is incomplete";
        Assert.Equal([new(1, "a"), new(2, "", Problem), new(3, "\uFFFD"), new(4, "", Problem)], lines);
    }

    [Fact]
    public async Task Utf_16_without_its_mark_is_not_taken_for_text() =>
        Assert.StartsWith(
            "found a NUL character (U+0000)",
            (await Read(Encoding.Unicode.GetBytes("a=1\n")))[0].Problem,
            StringComparison.Ordinal
        );

    private static async Task<TextLine[]> Read(byte[] bytes)
    {
        var lines = new List<TextLine>();
        await foreach (var line in TextLines.ReadAsync(new MemoryStream(bytes)))
            lines.Add(line);
        return [.. lines];
    }
}
