namespace Failover.Client.Tests.Commands;

public sealed class MapCommandsTests
{
    private const string Written = """{"key":"k","version":7,"epoch":2,"updated":2}""";

    [Theory]
    [InlineData("Paola", "\"Paola\"")]
    [InlineData("", "\"\"")]
    [InlineData("@home", "\"@home\"")]
    [InlineData("-5", "-5")]
    [InlineData("01234", "\"01234\"")]
    [InlineData("[1,2]", "[1,2]")]
    [InlineData("""{"a":{"b":null}}""", """{"a":{"b":null}}""")]
    [InlineData("{broken", "\"{broken\"")]
    public async Task Put_sends_json_as_it_was_typed_and_anything_else_as_a_string(string typed, string sent)
    {
        await using var node = await FakeNode.StartAsync(Written);

        (await CommandRun.AgainstAsync(node, "put", "k", typed)).Succeeds("k (version 7, epoch 2)");

        Assert.Equal(("PUT", $$"""{"value":{{sent}}}"""), (node.TheRequest.Method, node.TheRequest.Body));
        Assert.Equal(("1", "3:41"), (node.TheRequest["Failover-Request"], node.TheRequest["Failover-Since"]));
    }

    [Theory]
    [InlineData("3", "If-Match", "\"3\"")]
    [InlineData("0", "If-None-Match", "*")]
    public async Task Put_with_a_version_compares_and_sets(string version, string header, string value)
    {
        await using var node = await FakeNode.StartAsync(FakeAnswer.Problem(412, "'k' has version 9", "conflict"));

        (await CommandRun.AgainstAsync(node, "put", "k", "v", "--if-version", version)).Fails("'k' has version 9");

        Assert.Equal(value, node.TheRequest[header]);
    }

    [Fact]
    public async Task Put_with_a_time_to_live_sends_it()
    {
        await using var node = await FakeNode.StartAsync(Written);

        (await CommandRun.AgainstAsync(node, "put", "lock", "me", "--ttl", "30")).Succeeds("lock (version 7, epoch 2)");

        Assert.Equal("""{"value":"me","ttl":30}""", node.TheRequest.Body);
    }

    [Theory]
    [InlineData("\"Paola\"", "Paola")]
    [InlineData("""{"a" : [1, "+"]}""", "{\"a\":[1,\"+\"]}")]
    [InlineData("null", "null")]
    public async Task Get_prints_a_string_as_it_is_and_anything_else_as_json(string value, string printed)
    {
        await using var node = await FakeNode.StartAsync($$"""{"key":"k","value":{{value}},"version":4}""");

        (await CommandRun.AgainstAsync(node, "get", "k", "--stale")).Succeeds(printed);

        Assert.Equal("/kv-store/v1/kv/k?consistency=stale", node.TheRequest.Target);
    }

    [Theory]
    [InlineData("a/b", "a%2Fb")]
    [InlineData("..", "%2E%2E")]
    [InlineData("a b/ü?#%", "a%20b%2F%C3%BC%3F%23%25")]
    public async Task A_key_of_any_characters_arrives_encoded(string key, string encoded)
    {
        await using var node = await FakeNode.StartAsync(new FakeAnswer(204));

        (await CommandRun.AgainstAsync(node, "delete", key)).Succeeds($"{key} deleted");

        Assert.Equal(("DELETE", "/kv-store/v1/kv/" + encoded), (node.TheRequest.Method, node.TheRequest.Target));
    }

    [Theory]
    [InlineData("get")]
    [InlineData("delete")]
    public async Task Only_the_interfaces_own_answer_means_that_there_is_no_such_key(string command)
    {
        var answers = new Queue<FakeAnswer>([FakeAnswer.Problem(404, "no such key", "not-found"), new(404, "<html>")]);
        await using var node = await FakeNode.StartAsync(_ => answers.Dequeue());

        (await CommandRun.AgainstAsync(node, command, "k")).Fails("key 'k' not found");
        (await CommandRun.AgainstAsync(node, command, "k")).Fails($"{node.Endpoint}kv-store/v1/kv/k returned HTTP 404");
    }

    [Fact]
    public async Task Update_sends_all_entries_of_a_file_in_one_request()
    {
        using var directory = new TemporaryDirectory();
        var file = directory.Write("update_file", "# both\r\n\r\n  id=999\r\nformula =a=b \n");
        await using var node = await FakeNode.StartAsync(Written);

        (await CommandRun.AgainstAsync(node, "update", "--file", file)).Succeeds(
            "updated 2 entries (version 7, epoch 2)"
        );

        Assert.Equal(("PATCH", "/state"), (node.TheRequest.Method, node.TheRequest.Target));
        Assert.Equal("""{"id":"999","formula":"a=b "}""", node.TheRequest.Body);
    }

    [Theory]
    [InlineData("id=1\nname\n", ":2: expected key=value but found 'name'; nothing was applied")]
    [InlineData("\n# x\n=5", ":3: expected key=value but found '=5'; nothing was applied")]
    [InlineData("a=1\nb=2\na=3", ":3: duplicate key 'a'; nothing was applied")]
    public async Task A_malformed_file_changes_nothing_and_the_line_is_named(string text, string problem)
    {
        using var directory = new TemporaryDirectory();
        var file = directory.Write("update_file", text);
        await using var node = await FakeNode.StartAsync("{}");

        (await CommandRun.AgainstAsync(node, "update", "--file", file)).Fails(file + problem);

        Assert.Empty(node.Requests);
    }

    [Fact]
    public async Task The_state_is_printed_a_line_for_each_entry_or_as_the_nodes_own_document()
    {
        await using var node = await FakeNode.StartAsync(
            """{"id":"+1","tags":["a","b"],"n":1.50,"about":"two\nlines"}"""
        );

        (await CommandRun.AgainstAsync(node, "get-state", "standby")).Succeeds(
            """
            id=+1
            tags=["a","b"]
            n=1.50
            about=two\nlines
            """
        );
        var json = await CommandRun.AgainstAsync(node, "get-state", "app1", "--json");

        Assert.Contains("\"id\": \"+1\",", json.Out, StringComparison.Ordinal);
        Assert.Equal(["/state?replica=standby", "/state?replica=app1"], node.Requests.Select(each => each.Target));
    }
}
