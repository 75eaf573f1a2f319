using Failover.Core.Store;

namespace Failover.Core.Tests.Execution;

/// <summary>A collection that is imported in parts replaces its key at once, or not at all.</summary>
public sealed class StagedImportTests : ExecutionStories
{
    public StagedImportTests()
    {
        GivenExecuting();
        Submits(new Command.Put("k", "\"old\""));
        Commits();
    }

    private string Value => $"{Replica.Committed["k"].Json}";

    [Fact]
    public void The_key_keeps_its_value_until_the_last_part()
    {
        Uploads("a", continues: false);
        Uploads("b");
        Assert.Equal("\"old\"", Value);
        Assert.Equal(["k"], Replica.Committed.Keys.Select(key => $"{key}"));

        Replies(["Updated"], Uploads("c", isLast: true));

        Assert.Equal(("""["a","b","c"]""", TimeSpan.Zero), (Value, Replica.Committed["k"].Ttl));
        Assert.Equal(0, Replica.Committed.ExpiringKeys);
    }

    [Fact]
    public void An_abandoned_upload_expires_and_cannot_be_completed()
    {
        Uploads("a", continues: false);

        Now += ImportedItem.UploadTtl + Ms(1);

        Replies(["NotFound"], Uploads("b", isLast: true));
        Assert.Equal("\"old\"", Value);
    }

    [Fact]
    public void Concurrent_uploads_of_one_key_do_not_mix()
    {
        Uploads("a", continues: false);
        Uploads("x", continues: false, upload: "2");

        Uploads("b", isLast: true);
        Assert.Equal("""["a","b"]""", Value);
        Uploads("y", isLast: true, upload: "2");
        Assert.Equal("""["x","y"]""", Value);
    }

    [Fact]
    public void The_key_gets_the_ttl_of_the_backup()
    {
        Uploads("a", continues: false);

        Uploads("b", isLast: true, ttl: TimeSpan.FromHours(1));

        Assert.Equal(TimeSpan.FromHours(1), Replica.Committed["k"].Ttl);
    }

    private ImmutableArray<ReplicaEffect> Uploads(
        string element,
        bool continues = true,
        bool isLast = false,
        string upload = "1",
        TimeSpan ttl = default
    )
    {
        var content = DataType.Named("list")!.FromJson("k", $"[\"{element}\"]")!.Value;
        var items = new PackedBuffer();
        new ImportedItem(content, 0, ttl, continues) { Upload = upload, IsLast = isLast }.WriteTo(items);
        return [.. Submits(new Command.Import(items.Take())), .. Commits()];
    }
}
