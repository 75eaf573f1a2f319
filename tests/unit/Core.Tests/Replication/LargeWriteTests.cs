using Failover.Core.Store;

namespace Failover.Core.Tests.Replication;

/// <summary>A command of more than two parts is sent ahead, and gets its place in the log later.</summary>
public sealed class LargeWriteTests : ReplicaStories
{
    private static readonly string Text = new('x', 250);
    private static readonly Command Large = new Command.Put("large", $"\"{Text}\"");

    /// <summary>The command as it stands in an entry: kind, key, value, no version, no time to live.</summary>
    private static readonly ReadOnlyMemory<byte> Content = new ChunkedEntry(1, new(default, Large, null)).Content;
    private static readonly int Length = Content.Length;

    public LargeWriteTests() => Options = Options with { PartBytes = 100 };

    [Fact]
    public void Small_writes_pass_between_its_parts()
    {
        GivenPrimaryWith(ReplicaB);
        Assert.Equal([(0, 100)], Parts(WritesLarge(7)));

        Writes(8);
        Spelled.Equal([Append(Put(1, 2)), Send(B, Replicate(1, Pos(1, 1), [Put(1, 2)], 1))], Flushes());
        Assert.Equal([(100, 100)], Parts(Takes(ReplicaB, 100)));
        Persisted(1, 2);
        Spelled.Equal([Created(8, 2), Send(B, News(1, Pos(1, 2), 2))], Acks(ReplicaB, 2));

        Assert.Equal([(200, Length - 200)], Parts(Takes(ReplicaB, 200)));
        var entry = Executed(Pos(1, 3), Large);
        var placed = Takes(ReplicaB, Length);
        Spelled.Equal([Append(entry), Send(B, Placed(Appended(placed), 2))], placed);
        Persisted(1, 3);
        Spelled.Equal([Created(7, 3), Send(B, News(1, Pos(1, 3), 3))], Acks(ReplicaB, 3));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(90, true)]
    public void It_is_sent_in_parts_only_if_it_would_hold_up_a_link(int milliseconds, bool isInParts)
    {
        const int Bytes = 64 << 10;
        Options = Options with { PartBytes = Bytes };
        GivenPrimaryWith(ReplicaB);
        Step(new ReplicaInput.Write(new(6), new Command.Put("probe", new string('1', Bytes)), null));
        Flushes();
        Persisted(1, 2);
        After(milliseconds);
        Acks(ReplicaB, 2);

        Step(new ReplicaInput.Write(new(7), new Command.Put("large", new string('1', (2 * Bytes) + 1_000)), null));
        var effects = Flushes();

        Assert.Equal(
            (isInParts, !isInParts),
            (Parts(effects).Length > 0, effects.OfType<ReplicaEffect.Append>().Any())
        );
    }

    [Fact]
    public void A_follower_puts_it_together_and_stores_it()
    {
        GivenStandby();
        var entry = Executed(Pos(1, 2), Large);
        Spelled.Equal([Taken(150)], Receives(B, Part(0, 150)));
        Spelled.Equal([Taken(150)], Receives(B, Part(0, 150)));
        Spelled.Equal([Taken(Length)], Receives(B, Part(150, Length - 150)));

        Spelled.Equal([Append(entry)], Receives(B, Placed(entry, 1)));
        Spelled.Equal([Send(B, new ReplicaMessage.Ack(new(1), ReplicaA, 2))], Persisted(1, 2));
        // Its answer was lost.
        Spelled.Equal([Send(B, new ReplicaMessage.Ack(new(1), ReplicaA, 2))], Receives(B, Placed(entry, 1)));
    }

    [Fact]
    public void A_follower_that_lacks_a_part_asks_for_the_whole_entry()
    {
        GivenStandby();
        var entry = Executed(Pos(1, 2), Large);
        Receives(B, Part(0, 150));

        var asks = Assert.Single(Receives(B, Placed(entry, 1)));
        Assert.IsType<ReplicaMessage.Attach>(Assert.IsType<ReplicaEffect.Send>(asks).Message);
    }

    [Fact]
    public void A_follower_that_comes_back_without_the_parts_gets_the_whole_entry()
    {
        GivenPrimaryWith(ReplicaB);
        WritesLarge(7);
        Takes(ReplicaB, Length);

        var whole = Replicate(1, Pos(1, 1), [Executed(Pos(1, 2), Large)], 1);
        Attaches(ReplicaB, Pos(1, 1), new EpochStart(new(1), 1));
        Spelled.Equal([Send(B, whole)], Acks(ReplicaB, 1));
    }

    [Fact]
    public void A_part_that_may_be_under_way_is_asked_for_and_sent_again_only_if_it_was_lost()
    {
        GivenPrimaryWith(ReplicaB);
        WritesLarge(7);

        Assert.Equal([(0, 0)], Parts(After(101)));
        Assert.Equal([(0, 100)], Parts(Takes(ReplicaB, 0)));
        Assert.Empty(Takes(ReplicaB, 0));
    }

    [Fact]
    public void A_follower_that_takes_no_parts_is_not_waited_for()
    {
        GivenPrimaryWith(ReplicaB, ReplicaC);
        WritesLarge(7);
        Takes(ReplicaB, Length);
        for (var asked = 0; asked < 4; asked++)
            After(110);

        var entry = Executed(Pos(1, 2), Large);
        var placed = After(110);
        Spelled.Equal(
            [Append(entry), Send(B, Placed(Appended(placed), 1)), Send(C, Replicate(1, Pos(1, 1), [entry], 1))],
            placed
        );
    }

    [Fact]
    public void A_late_answer_about_an_earlier_one_changes_nothing()
    {
        GivenPrimaryWith(ReplicaB, ReplicaC);
        WritesLarge(7);
        Takes(ReplicaC, Length);
        for (var asked = 0; asked < 5; asked++)
            After(110);
        Persisted(1, 2);
        Acks(ReplicaB, 2);
        Acks(ReplicaC, 2);
        Step(new ReplicaInput.ProcessGone(B));
        Step(new ReplicaInput.Write(new(8), new Command.Put("large", $"\"{Text[..200]}\""), null));
        Assert.Single(Parts(Flushes()));

        Spelled.Equal([], Takes(ReplicaB, Length));
    }

    [Fact]
    public void A_follower_that_is_gone_is_not_asked_about_the_next_one()
    {
        GivenPrimaryWith(ReplicaB, ReplicaC);
        WritesLarge(7);
        Step(new ReplicaInput.ProcessGone(B));
        Takes(ReplicaC, Length);
        Persisted(1, 2);
        Acks(ReplicaC, 2);
        Sees(ViewOf(1, ReplicaA, ReplicaC));
        WritesLarge(8);

        var asked = Assert.Single(After(110), effect => effect is ReplicaEffect.Send { Message: ReplicaMessage.Part });
        Assert.Equal(C, Assert.IsType<ReplicaEffect.Send>(asked).To);
    }

    [Fact]
    public void A_primary_alone_that_keeps_its_log_in_memory_answers_at_once()
    {
        Options = Options with { Durable = false };
        GivenPrimary();
        Step(new ReplicaInput.Write(new(7), Large, null));
        Step(new ReplicaInput.Write(new(8), Large, null));

        Assert.Equal([7, 8], Flushes().OfType<ReplicaEffect.Response>().Select(answer => answer.Token.Value));
    }

    [Fact]
    public void A_hand_over_does_not_wait_for_it()
    {
        GivenPrimaryWith(ReplicaB);
        WritesLarge(7);

        Assert.Contains(SwitchesOver(8), effect => effect is ReplicaEffect.ReleaseLease);
        Assert.Contains(NotPrimary(7), Sees(ViewOf(2, ReplicaB, ReplicaA)));
    }

    private void GivenPrimaryWith(params ReplicaId[] others)
    {
        GivenPrimary(others);
        foreach (var other in others)
        {
            Attaches(other, Pos(1, 1), new EpochStart(new(1), 1));
            Acks(other, 1);
        }
    }

    private ImmutableArray<ReplicaEffect> WritesLarge(long token)
    {
        Step(new ReplicaInput.Write(new(token), Large, null));
        return Flushes();
    }

    private ImmutableArray<ReplicaEffect> Takes(ReplicaId from, int held) =>
        Receives(from.Node, new ReplicaMessage.PartTaken(new(1), from, 1, held));

    private static LogEntry Appended(ImmutableArray<ReplicaEffect> effects) =>
        Assert.Single(Assert.Single(effects.OfType<ReplicaEffect.Append>()).Entries);

    private static ReplicaEffect Taken(int held) => Send(B, new ReplicaMessage.PartTaken(new(1), ReplicaA, 1, held));

    private static ReplicaMessage.Part Part(int offset, int length) =>
        new(new(1), 1, Length, offset, new Bytes(Content.Slice(offset, length)));

    private static ReplicaMessage.Placed Placed(LogEntry entry, long commit) =>
        new(
            new(1),
            Pos(1, entry.Sequence - 1),
            entry.Position,
            1,
            new Bytes(Delta.Encode(Content.Span, entry.Record)),
            commit
        );

    /// <summary>Where they begin, and how long they are.</summary>
    private static (int Offset, int Length)[] Parts(ImmutableArray<ReplicaEffect> effects) =>
        [
            .. effects
                .OfType<ReplicaEffect.Send>()
                .Select(s => s.Message)
                .OfType<ReplicaMessage.Part>()
                .Select(p => (p.Offset, p.Content.Length)),
        ];
}
