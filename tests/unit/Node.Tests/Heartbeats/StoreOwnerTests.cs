using Failover.Core.Consensus;
using Failover.Node.Heartbeats;

namespace Failover.Node.Tests.Heartbeats;

public sealed class StoreOwnerTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_store_of_another_formation_is_refused_and_kept()
    {
        var (own, other) = (Join("own"), Join("other"));
        ReplaceStore();

        var refused = Assert.Throws<DataDirectoryException>(() => Start("own"));

        Assert.Contains($"store belongs to formation {other}, but", refused.Message, StringComparison.Ordinal);
        Directory.Move(_directory["own/store"], _directory["other/store"]);
        Assert.Equal((own, other), (Start("own"), Start("other")));
    }

    [Fact]
    public void A_node_with_only_a_store_belongs_to_that_stores_formation()
    {
        var other = Join("other");
        Assert.Null(Start("own"));
        ReplaceStore();

        Assert.Equal(other, Start("own"));
    }

    [Fact]
    public void A_recovery_takes_the_store_into_the_new_formation()
    {
        Join("own");

        var recovered = Join("own");

        Assert.Equal(recovered, Start("own"));
    }

    [Fact]
    public void A_corrupt_file_is_written_again()
    {
        var own = Join("own");
        var whole = File.ReadAllBytes(_directory["own/store/formation"]);
        File.WriteAllBytes(_directory["own/store/formation"], whole[..^1]);

        Assert.Equal(own, Start("own"));
        Assert.Equal(whole, File.ReadAllBytes(_directory["own/store/formation"]));
    }

    private void ReplaceStore()
    {
        Directory.Delete(_directory["own/store"], recursive: true);
        Directory.Move(_directory["other/store"], _directory["own/store"]);
    }

    private FormationId Join(string node)
    {
        var views = ImmutableSortedDictionary<PartitionId, View>.Empty;
        var state = new FormationState(new(Guid.NewGuid()), 1, [], views, false, [], []);
        Start(node, memory =>
        {
            memory.Save(state.Formation);
            memory.Save(AcceptorState.Initial with { State = state });
        });
        return state.Formation;
    }

    private FormationId? Start(string node, Action<AcceptorStore>? run = null)
    {
        using var opened = NodeDirectory.Open(_directory[node], new("app1"), TimeProvider.System);
        using var files = NodeFiles.Open(LocalDisk.Instance, opened.Root, new());
        var memory = new AcceptorStore(opened);
        run?.Invoke(memory);
        return memory.Formation;
    }
}
