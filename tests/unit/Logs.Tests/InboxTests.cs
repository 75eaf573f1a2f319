using Failover.Logs.Sources;

namespace Failover.Logs.Tests;

public sealed class InboxTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("failover-inbox-").FullName;

    [Fact]
    public async Task Events_come_out_in_order_from_where_a_reader_has_stopped_also_after_a_restart()
    {
        await using (var first = Inbox())
            await first.Append(Events.Of("1", "2"), default);
        await using var second = Inbox();
        await second.Append(Events.Of("3"), default);

        var (ids, positions) = await second.Take(3);
        await second.Append(Events.Of("4"), default);
        var (more, _) = await second.Take(1, positions);

        Assert.Equal(["1", "2", "3"], ids);
        Assert.Equal(["4"], more);
        Assert.Equal([new PartitionStatus("app1", 3, 1)], await second.Measure(positions, default));
    }

    [Fact]
    public async Task A_segment_that_is_released_after_it_was_listed_adds_nothing_to_the_backlog()
    {
        await using (var inbox = Inbox())
            await inbox.Append(Events.Of("1"), default);
        var listed = Assert.Single(Segment.In(Path.Combine(_directory, "app1")));
        Assert.NotEqual(0, listed.Length);

        File.Delete(listed.Path);

        Assert.Equal(0, listed.Length);
    }

    [Fact]
    public async Task A_line_that_a_crash_has_cut_off_counts_as_nothing_and_the_next_ones_are_read()
    {
        await using (var inbox = Inbox())
            await inbox.Append(Events.Of("1"), default);
        // A group without its mark: nobody was told that these events are accepted.
        await File.AppendAllTextAsync(Segment.In(Path.Combine(_directory, "app1"))[^1].Path, """{"id":"2","lev""");

        await using var next = Inbox();
        await next.Append(Events.Of("3"), default);

        Assert.Equal(["1", "3"], (await next.Take(2)).Ids);
    }

    [Fact]
    public async Task A_reader_whose_position_was_lost_with_the_power_goes_on_with_what_was_written_since()
    {
        await using (var inbox = Inbox())
            await inbox.Append(Events.Of("1", "2"), default);
        // Read and stored from memory, and never on disk.
        var beyond = new Dictionary<string, long>
        {
            ["app1"] = Segment.PositionOf(Segment.In(Path.Combine(_directory, "app1"))[^1].Number, 1_000_000),
        };

        await using var next = Inbox();
        await next.Append(Events.Of("3"), default);

        Assert.Equal(["3"], (await next.Take(1, beyond)).Ids);
    }

    [Fact]
    public async Task Past_its_limit_it_refuses_and_files_whose_events_are_stored_are_deleted()
    {
        await using (var inbox = Inbox())
            await inbox.Append(Events.Of("1", "2"), default);
        await using var small = Inbox(limit: 100);
        await Assert.ThrowsAsync<SourceFullException>(() => small.Append(Events.Of("3"), default));

        await using (var inbox = Inbox())
            await inbox.Append(Events.Of("4"), default);
        var (_, positions) = await small.Take(3);
        small.Release("app1", positions["app1"]);

        Assert.Single(Directory.GetFiles(_directory, "*.ndjson", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task Stored_files_are_kept_for_a_replay_and_do_not_count_as_backlog()
    {
        foreach (var id in new[] { "1", "2", "3", "4" })
        {
            await using var earlier = Inbox();
            await earlier.Append(Events.Of(id), default);
        }
        var fileBytes = new FileInfo(Segment.In(Path.Combine(_directory, "app1"))[0].Path).Length;
        await using var inbox = Inbox(limit: fileBytes, replay: fileBytes + 1);
        var (_, afterTwo) = await inbox.Take(2);

        inbox.Release("app1", (await inbox.Take(4)).Positions["app1"]);
        await inbox.Append(Events.Of("5"), default);

        Assert.Equal(["2", "3", "4", "5"], (await inbox.Take(4)).Ids);
        Assert.Equal(["3", "4", "5"], (await inbox.Take(3, afterTwo)).Ids);
        Assert.Equal([new PartitionStatus("app1", 2, 3)], await inbox.Measure(afterTwo, default));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private Inbox Inbox(long limit = 1 << 30, long replay = 0) =>
        new(_directory, "app1", limit, replay, TimeProvider.System);
}
