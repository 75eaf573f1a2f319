using System.Text;
using Failover.Logs.Sources;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Logs.Tests;

/// <summary>An operator or the file system has changed the inbox's files.</summary>
public sealed class InboxDamageTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly FakeTimeProvider _time = new(Events.Noon);

    private string Partition => _directory["app1"];

    [Fact]
    public async Task Events_accepted_after_the_open_file_was_deleted_follow_the_stored_position()
    {
        await using var inbox = Inbox();
        await inbox.Append(Events.Of("1"), default);
        var position = ReadAll()[^1].Position;
        File.Delete(Segment.In(Partition)[0].Path);

        await inbox.Append(Events.Of("2"), default);

        Assert.Equal(["2"], Ids(ReadAll(position)));
    }

    [Theory]
    [InlineData("truncated", false)]
    [InlineData("truncated", true)]
    [InlineData("emptied", false)]
    [InlineData("deleted", false)]
    [InlineData("deleted", true)]
    public async Task Events_missing_between_two_files_are_reported(string damage, bool resumes)
    {
        await Post("1");
        var position = resumes ? ReadAll()[^1].Position : 0;
        await Post("2", "3");
        await Post("4");
        var damaged = Segment.In(Partition)[1].Path;
        if (damage == "deleted")
            File.Delete(damaged);
        else
            await File.WriteAllBytesAsync(
                damaged,
                (await File.ReadAllBytesAsync(damaged))[..(damage == "emptied" ? 0 : 40)]
            );

        var batches = ReadAll(position);

        Assert.Equal(resumes ? ["4"] : ["1", "4"], Ids(batches));
        Assert.Equal(
            new(
                "app1",
                2,
                "the inbox lacks events 2 to 3 of those that app1 accepted: a file was truncated or deleted"
            ),
            Assert.Single(batches.Select(batch => batch.Loss).OfType<Loss>())
        );
    }

    [Fact]
    public async Task A_copied_file_and_a_damaged_mark_hold_up_no_event()
    {
        await Post("1");
        var file = Segment.In(Partition)[0].Path;
        File.Copy(file, Path.Combine(Partition, "123 copy.ndjson"));
        await File.AppendAllTextAsync(file, "\n#\0\n");
        await Post("2");

        var batches = ReadAll();

        Assert.Equal(["1", "2"], Ids(batches));
        Assert.All(batches, batch => Assert.Null(batch.Loss));
    }

    [Fact]
    public async Task A_file_whose_first_write_failed_changes_no_count()
    {
        await Post("1", "2");
        var stored = new Dictionary<string, long> { ["app1"] = ReadAll()[^1].Position };
        await File.WriteAllTextAsync(new Segment(Partition, Segment.In(Partition)[0].Number + 1).Path, "");
        await using var inbox = Inbox();
        Assert.Equal([new PartitionStatus("app1", 2, 0)], await inbox.Measure(stored, default));

        await inbox.Append(Events.Of("3"), default);

        Assert.Equal([new PartitionStatus("app1", 2, 1)], await inbox.Measure(stored, default));
        Assert.All(ReadAll(), batch => Assert.Null(batch.Loss));
    }

    [Theory]
    [InlineData("truncated", false)]
    [InlineData("truncated", true)]
    [InlineData("deleted", false)]
    [InlineData("deleted", true)]
    public async Task Events_missing_from_the_newest_file_are_reported_once(string damage, bool isFollowed)
    {
        await Post("1");
        await Post("2", "3");
        var newest = Segment.In(Partition)[^1].Path;
        if (damage == "deleted")
            File.Delete(newest);
        else
            await File.WriteAllBytesAsync(newest, (await File.ReadAllBytesAsync(newest))[..^20]);
        if (isFollowed)
            await Post("4");

        var batches = ReadAll();

        Assert.Equal(isFollowed ? ["1", "4"] : ["1"], Ids(batches));
        Assert.Equal(2, Assert.Single(batches.Select(batch => batch.Loss).OfType<Loss>()).Count);
        Assert.Empty(ReadAll(batches[^1].Position));
    }

    [Fact]
    public async Task No_changed_byte_alters_or_drops_an_event_without_a_report()
    {
        await Post("1", "2");
        var file = Segment.In(Partition)[0].Path;
        var intact = await File.ReadAllBytesAsync(file);

        for (var at = 0; at < intact.Length; at++)
        {
            byte[] damaged = [.. intact];
            damaged[at] ^= 1;
            await File.WriteAllBytesAsync(file, damaged);

            var batches = ReadAll();

            var events = batches.SelectMany(batch => batch.Events).ToArray();
            Assert.All(events, one => Assert.Contains(one, Events.Of("1", "2")));
            Assert.True(events.Length == 2 || batches.Any(batch => batch.Loss is not null), $"byte {at}");
        }
    }

    [Fact]
    public async Task A_file_of_release_0_4_0_has_no_checksums_and_is_read_whole()
    {
        Directory.CreateDirectory(Partition);
        byte[] line = Encoding.UTF8.GetBytes("""{"level":"INFO","source":"s","message":"m","id":"1"}""" + "\n");
        await File.WriteAllBytesAsync(
            new Segment(Partition, 1).Path,
            [.. Segment.Mark(0), .. line, .. Segment.Mark(1)]
        );
        await Post("2");

        var batches = ReadAll();

        Assert.Equal(["1", "2"], Ids(batches));
        Assert.All(batches, batch => Assert.Null(batch.Loss));
    }

    public void Dispose() => _directory.Dispose();

    private static IEnumerable<string?> Ids(IEnumerable<Batch> batches) =>
        batches.SelectMany(batch => batch.Events).Select(one => one.Id);

    private Inbox Inbox() => new(_directory.Path, "app1", limit: 1 << 20, replay: 0, _time);

    /// <summary>Each call writes a file of its own.</summary>
    private async Task Post(params string[] ids)
    {
        await using var inbox = Inbox();
        await inbox.Append(Events.Of(ids), default);
    }

    private List<Batch> ReadAll(long position = 0)
    {
        using var reader = new InboxReader(Partition, position);
        List<Batch> batches = [];
        while (reader.Next() is { } batch)
            batches.Add(batch);
        return batches;
    }
}
