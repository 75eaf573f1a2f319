using System.Text;

namespace Failover.Client.Tests.Commands;

/// <summary>A backup is not replaced, and a damaged one is not imported, unless the user asks for it.</summary>
public sealed class BackupSafetyTests : IDisposable
{
    private const string Cluster = """{"nodes":[],"partitions":[{}]}""";
    private const string OwnState = """{"key":"application-in-sync","value":["app1"]}""";

    /// <summary>A string, a list in two parts, and a document.</summary>
    private static readonly string[] Lines =
    [
        """{"key":"a","value":"Núñez","version":1,"type":"string","first":true,"next":4208878277,"crc":1303306062}""",
        """{"key":"list","value":["x"],"version":2,"type":"list","part":1,"next":4208878277,"crc":603455019}""",
        """{"key":"list","value":["y"],"version":2,"type":"list","part":2,"next":3792368898,"crc":115849432}""",
        """{"key":"paid","value":100,"version":3,"crc":3203751250}""",
    ];

    private readonly TemporaryDirectory _directory = new();

    public static TheoryData<string[], string> Altered =>
        new()
        {
            { [], "is empty" },
            { [OwnState], "is empty" },
            {
                [.. Lines[..3], Lines[3].Replace("100", "900", StringComparison.Ordinal)],
                ":4: the line fails its checksum"
            },
            { Lines[..3], "is truncated after 2 keys" },
            { Lines[1..], "was filtered or reordered" },
            { [Lines[0], Lines[3]], "was filtered or reordered" },
            { [.. Lines, Lines[3]], "was filtered or reordered" },
            { [.. Lines, """{"key":"added","value":1}"""], "key 'added' has no checksum" },
            { [string.Join('\r', Lines)], "lines end with a bare CR" },
        };

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Export_replaces_a_backup_only_on_request_and_never_with_an_empty_one()
    {
        var (file, map) = (_directory.Write("map.jsonl", "the only one"), OwnState);
        await using var node = await FakeNode.StartAsync(r => r.Target == "/cluster" ? Cluster : map);

        (await CommandRun.AgainstAsync(node, "export", file, "--force")).Fails(
            $"the formation has no keys, so the backup {file} was not replaced"
        );
        map = string.Join('\n', Lines) + "\n";
        (await CommandRun.AgainstAsync(node, "export", file)).Fails(
            $"{file} already exists; name a new file, or replace it with --force"
        );
        Assert.Equal("the only one", await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(_directory.Path))));

        (await CommandRun.AgainstAsync(node, "export", file, "--force")).Succeeds($"exported 3 keys to {file}");
        Assert.Equal(map, await File.ReadAllTextAsync(file));
    }

    [Fact]
    public async Task Export_copies_and_counts_lines_of_any_length()
    {
        var file = Path.Combine(_directory.Path, "map.jsonl");
        var map = string.Concat(
            Enumerable
                .Range(0, 3_000)
                .Select(i =>
                    $"{{\"key\":\"k{i}\",\"value\":\"{new string('é', i % 1_000 == 7 ? 200_000 : i % 50)}\"}}\n"
                )
        );
        await using var node = await FakeNode.StartAsync(r => r.Target == "/cluster" ? Cluster : map);

        (await CommandRun.AgainstAsync(node, "export", file)).Succeeds(
            $"exported {Client.Api.Backup.Keys(3_000)} to {file}"
        );

        Assert.Equal(map, await File.ReadAllTextAsync(file));
    }

    [Theory]
    [MemberData(nameof(Altered))]
    public async Task An_altered_backup_is_refused_before_anything_is_written(string[] lines, string why)
    {
        await using var node = await StartNode();

        var run = await Import(node, lines);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains(why, run.Error, StringComparison.Ordinal);
        Assert.Empty(node.Requests);
    }

    [Theory]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-8", " \n\n")]
    [InlineData("utf-16", "\r\n")]
    public async Task A_byte_order_mark_and_other_line_endings_alter_nothing(string encoding, string end)
    {
        await using var node = await StartNode();
        await File.WriteAllTextAsync(_directory["map"], string.Join(end, Lines), Encoding.GetEncoding(encoding));

        (await CommandRun.AgainstAsync(node, "import", _directory["map"])).Succeeds("imported 3 keys");
    }

    [Fact]
    public async Task A_filtered_or_edited_backup_is_imported_on_request()
    {
        await using var node = await StartNode();
        string[] edited = [.. Lines[..3], Lines[3].Replace("100", "900", StringComparison.Ordinal)];

        (await Import(node, [Lines[0], Lines[3]], "--partial")).Succeeds("imported 2 keys");
        Assert.Equal(1, (await Import(node, edited, "--partial")).ExitCode);
        (await Import(node, edited, "--ignore-checksums")).Succeeds("imported 3 keys");
    }

    [Fact]
    public async Task The_parts_of_a_value_are_one_upload_that_the_last_part_completes()
    {
        await using var node = await StartNode();

        (await Import(node, Lines)).Succeeds("imported 3 keys");

        var targets = node.Requests.Where(IsOfList).Select(request => request.Target).ToArray();
        Assert.StartsWith("/state/import/part?upload=", targets[0], StringComparison.Ordinal);
        Assert.Equal([targets[0], $"{targets[0]}&last=true"], targets);
    }

    [Fact]
    public async Task A_value_that_a_truncated_backup_ends_in_is_not_imported()
    {
        await using var node = await StartNode();

        var run = await Import(node, Lines[..2], "--partial");

        Assert.Equal((0, "imported 1 key"), (run.ExitCode, run.Out.Trim()));
        Assert.Contains("skipped key 'list'", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(node.Requests, IsOfList);
    }

    [Fact]
    public async Task A_formation_that_is_not_upgraded_gets_the_parts_in_place()
    {
        await using var node = await StartNode(hasUploads: false);

        var run = await Import(node, Lines);

        Assert.Equal((0, "imported 3 keys"), (run.ExitCode, run.Out.Trim()));
        Assert.Contains("written in place", run.Error, StringComparison.Ordinal);
        Assert.Equal(2, node.Requests.Where(IsOfList).Count(request => request.Target == "/state/import"));
    }

    private static bool IsOfList(FakeRequest request) => request.Body.Contains("\"list\"", StringComparison.Ordinal);

    private static Task<FakeNode> StartNode(bool hasUploads = true) =>
        FakeNode.StartAsync(request =>
            request.Target == "/cluster" ? Cluster
            : request.Target.Contains("/part?", StringComparison.Ordinal) && !hasUploads ? new FakeAnswer(404)
            : """{"expired":0}"""
        );

    private Task<CommandRun> Import(FakeNode node, string[] lines, params string[] options) =>
        CommandRun.AgainstAsync(node, ["import", _directory.Write("map", string.Join('\n', lines)), .. options]);
}
