using Failover.Core.Store;

namespace Failover.Core.Tests.Store;

public sealed class ReplicatedMapTests
{
    private readonly ReplicatedMap _map = new();
    private long _sequence;

    [Fact]
    public void A_new_key_is_created_with_the_version_of_its_entry()
    {
        Answers(new CommandResult.Stored(1, Created: true), new Command.Put("k", "1"));

        Assert.Equal(new StoredValue("1", 1), _map.Find("k"));
    }

    [Fact]
    public void A_known_key_is_overwritten_with_a_later_version()
    {
        Apply(new Command.Put("k", "1"));

        Answers(new CommandResult.Stored(2, Created: false), new Command.Put("k", "2"));

        Assert.Equal(new StoredValue("2", 2), _map.Find("k"));
    }

    [Fact]
    public void Compare_and_set_writes_only_over_the_version_it_expects()
    {
        Apply(new Command.Put("k", "1"));

        Answers(new CommandResult.VersionMismatch(1), new Command.Put("k", "2", IfVersion: 7));
        Assert.Equal(new StoredValue("1", 1), _map.Find("k"));

        Answers(new CommandResult.Stored(3, Created: false), new Command.Put("k", "2", IfVersion: 1));
    }

    [Fact]
    public void Version_zero_expects_the_key_to_be_absent()
    {
        Answers(new CommandResult.Stored(1, Created: true), new Command.Put("k", "1", IfVersion: 0));
        Answers(new CommandResult.VersionMismatch(1), new Command.Put("k", "2", IfVersion: 0));
        Answers(new CommandResult.VersionMismatch(0), new Command.Put("other", "2", IfVersion: 1));
    }

    [Fact]
    public void A_deleted_key_is_gone()
    {
        Apply(new Command.Put("k", "1"));

        Answers(CommandResult.Deleted.Instance, new Command.Delete("k"));

        Assert.Null(_map.Find("k"));
        Answers(CommandResult.NotFound.Instance, new Command.Delete("k"));
    }

    [Fact]
    public void A_conditional_delete_spares_another_version()
    {
        Apply(new Command.Put("k", "1"));

        Answers(new CommandResult.VersionMismatch(1), new Command.Delete("k", IfVersion: 2));
        Answers(CommandResult.NotFound.Instance, new Command.Delete("other", IfVersion: 2));
        Answers(CommandResult.Deleted.Instance, new Command.Delete("k", IfVersion: 1));
    }

    [Fact]
    public void A_key_that_is_created_again_never_repeats_a_version()
    {
        Apply(new Command.Put("k", "1"));
        Apply(new Command.Delete("k"));

        Answers(new CommandResult.Stored(3, Created: true), new Command.Put("k", "1"));
    }

    [Fact]
    public void An_update_sets_all_its_entries_under_one_version()
    {
        Apply(new Command.Put("a", "1"));

        Answers(new CommandResult.Updated(2, 2), new Command.Update([new("a", "2"), new("b", "3")]));

        Assert.Equal(new StoredValue("2", 2), _map.Find("a"));
        Assert.Equal(new StoredValue("3", 2), _map.Find("b"));
        Assert.Equal(2, _map.Count);
    }

    [Fact]
    public void A_transaction_changes_all_its_keys_or_none()
    {
        Apply(new Command.Update([new("a", "1"), new("b", "1")]));

        Answers(
            new CommandResult.VersionMismatch(1),
            new Command.Transaction([new("a", 1), new("b", 0)], [new("a", "2")])
        );
        Assert.Equal(new StoredValue("1", 1), _map.Find("a"));

        Answers(
            new CommandResult.Updated(3, 2),
            new Command.Transaction([new("a", 1), new("new", 0)], [new("a", "3"), new("b", null)])
        );
        Assert.Equal([new("a", new StoredValue("3", 3))], _map.Snapshot());
        Assert.Equal(new ReplicatedMap(_map.Snapshot()).Size, _map.Size);
    }

    [Fact]
    public void A_counter_begins_at_zero_and_keeps_its_time_to_live()
    {
        Answers(new CommandResult.Added(2), new Command.Add("n", 2));
        Answers(new CommandResult.Added(-1), new Command.Add("n", -3));
        Assert.Equal(new StoredValue("-1", 2), _map.Find("n"));

        Apply(new Command.Put("n", "\"41\"", Ttl: Ms(300)));
        _map.Entries.Time = Ms(100).Ticks;
        Answers(new CommandResult.Added(42), new Command.Add("n", 1));
        Assert.Equal(new StoredValue("42", 4, Ms(200)), _map.Entries.Find("n", Ms(100).Ticks));
        Assert.Equal(new ReplicatedMap(_map.Snapshot()).Size, _map.Size);
    }

    [Theory]
    [InlineData("1.5", 1)]
    [InlineData("\"x\"", 1)]
    [InlineData("{}", 1)]
    [InlineData("null", 1)]
    [InlineData("9223372036854775807", 1)]
    [InlineData("-2", long.MinValue)]
    public void A_value_that_is_no_whole_number_or_would_be_too_large_stays_as_it_is(string json, long amount)
    {
        Apply(new Command.Put("k", json));

        Answers(CommandResult.NotAdded.Instance, new Command.Add("k", amount));

        Assert.Equal(new StoredValue(json, 1), _map.Find("k"));
    }

    [Fact]
    public void A_barrier_changes_nothing()
    {
        Apply(new Command.Put("a", "1"));

        Answers(CommandResult.None.Instance, Command.Barrier.Instance);

        Assert.Equal(1, _map.Count);
    }

    [Fact]
    public void A_snapshot_does_not_see_what_comes_later()
    {
        Apply(new Command.Put("a", "1"));
        var before = _map.Snapshot();

        Apply(new Command.Update([new("a", "2"), new("b", "3")]));

        Assert.Equal(new StoredValue("1", 1), Assert.Single(before).Value);
    }

    [Fact]
    public void Keys_are_compared_ordinally()
    {
        Apply(new Command.Put("k", "1"));

        Assert.Null(_map.Find("K"));
    }

    [Fact]
    public void Every_write_begins_its_time_anew_and_one_without_a_time_lets_the_key_stay()
    {
        Apply(new Command.Put("k", "1", Ttl: Ms(300)));
        _map.Entries.Time = Ms(200).Ticks;
        Apply(new Command.Transaction([], [new("k", "1", Ms(300))]));
        Assert.Equal(Ms(500).Ticks, _map.Entries.ItemOf("k").Deadline);

        Apply(new Command.Update([new("k", "2")]));

        Assert.Equal(0, _map.Entries.ItemOf("k").Deadline);
    }

    [Fact]
    public void A_change_can_let_the_time_of_its_key_go_on()
    {
        Apply(new Command.Put("k", "1", Ttl: Ms(300)));
        Apply(new Command.Put("stays", "1"));
        for (var i = 1; i <= 200; i++)
        {
            _map.Entries.Time = Ms(i).Ticks;
            // What is left was read some time before.
            var left = TimeToLive.KeepTtl(Ms(301 - i));
            Apply(new Command.Put("k", "2", Ttl: left));
            Apply(new Command.Transaction([], [new("k", "3", left), new("stays", "2", left)]));
            Apply(new Command.Put("stays", "3"));
        }

        Assert.Equal(Ms(300).Ticks, _map.Entries.ItemOf("k").Deadline);

        // Where its time is over already, it begins with what was left.
        Apply(new Command.Delete("k"));
        Apply(new Command.Put("k", "4", Ttl: TimeToLive.KeepTtl(Ms(100))));
        Assert.InRange(_map.Entries.ItemOf("k").Deadline, Ms(300).Ticks, Ms(301).Ticks);
    }

    [Fact]
    public void A_time_that_goes_on_is_told_from_any_other_and_says_what_is_left_to_the_millisecond()
    {
        foreach (var ticks in (long[])[1, 9_998, 9_999, 10_000, 12_345_678, 29_999, TimeSpan.MaxValue.Ticks - 20_000])
        {
            var left = new TimeSpan(ticks);
            Assert.True(TimeToLive.KeepsTtl(TimeToLive.KeepTtl(left)));
            Assert.InRange(TimeToLive.KeepTtl(left), left, left + Ms(1));
            Assert.False(TimeToLive.KeepsTtl(TimeToLive.Reset(left)));
            Assert.InRange(TimeToLive.Reset(left), left, left + Ms(1));
        }

        Assert.Equal(default, TimeToLive.KeepTtl(default));
        Assert.False(TimeToLive.KeepsTtl(default));
    }

    private void Answers(CommandResult expected, Command command) => Assert.Equal(expected, Apply(command));

    private CommandResult Apply(Command command) => _map.Apply(command, ++_sequence);
}
