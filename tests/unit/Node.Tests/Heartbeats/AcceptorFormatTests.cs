using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Node.Heartbeats;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Heartbeats;

/// <summary>A voter's files across releases.</summary>
public sealed class AcceptorFormatTests : IDisposable
{
    private static readonly ImmutableSortedDictionary<PartitionId, View> NoViews = ImmutableSortedDictionary<
        PartitionId,
        View
    >.Empty;

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [MemberData(nameof(ReleaseData.WithOnePartition), MemberType = typeof(ReleaseData))]
    [InlineData("72c2bce")]
    [InlineData("a3b0a7f")]
    public void A_voter_remembers_its_formation_and_its_votes(string release)
    {
        ReleaseData.Unpack(release, _directory.Path);
        foreach (var node in new[] { "monitor1", "app1", "app2" })
        {
            using var opened = Open(node);
            var memory = new AcceptorStore(opened);

            Assert.NotNull(memory.Formation);
            Assert.Equal(memory.Formation, memory.Votes.State!.Formation);
            Assert.Equal(3, memory.Votes.State.Voters.Length);
            Assert.NotEmpty(memory.Votes.State.History);
            foreach (var name in new[] { "node", "acceptor", "formation" })
            {
                var file = opened.File(name);
                Assert.NotNull(file.Load());
                Assert.Equal(opened.Format, file.Found);
            }

            memory.Save(memory.Votes);
            memory.Save(memory.Formation.Value);
            var again = new AcceptorStore(opened);
            Assert.Equal(memory.Formation, again.Formation);
            Assert.Equal(memory.Votes.Promised, again.Votes.Promised);
        }
    }

    [Fact]
    public void A_node_writes_what_the_former_release_reads_until_its_formation_has_left_that_behind()
    {
        var formation = new FormationState(new(Guid.NewGuid()), 1, [], NoViews, false, [], []);
        using (var opened = Open("app1"))
        {
            var memory = new AcceptorStore(opened);
            memory.Save(formation.Formation);
            memory.Save(AcceptorState.Initial with { State = formation with { Level = ProtocolLevel.Minimum } });
            Assert.Equal([6, 6, 6], Formats("node", "acceptor", "formation"));

            memory.Save(AcceptorState.Initial with { State = formation with { Level = ProtocolLevel.SafeDefaults } });
            Assert.Equal([8, 8], Formats("node", "acceptor"));
        }

        using var again = Open("app1");
        Assert.Equal(formation.Formation, new AcceptorStore(again).Formation);
        Assert.Equal([8, 8, 8], Formats("node", "acceptor", "formation"));
    }

    private NodeDirectory Open(string node) =>
        NodeDirectory.Open(_directory[node], new NodeId(node), new FakeTimeProvider());

    private int[] Formats(params string[] names) => Array.ConvertAll(names, name =>
        {
            var file = new DurableFile(_directory[$"app1/{name}"], LocalDisk.Instance);
            Assert.NotNull(file.Load());
            return file.Found;
        });
}
