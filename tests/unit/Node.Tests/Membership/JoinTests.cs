using Failover.Core.Consensus;
using Failover.Messages;
using Failover.Node.Configuration;
using Failover.Node.Membership;
using Failover.Storage.Disk;

namespace Failover.Node.Tests.Membership;

/// <summary>How a node finds its formation: the first time, and after a restart.</summary>
public sealed class JoinTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("127.0.0.1:5000", "akka.tcp://failover@127.0.0.1:5000")]
    [InlineData("localhost", "akka.tcp://failover@localhost:4053")]
    [InlineData("akka.tcp://failover@127.0.0.1:5000", "akka.tcp://failover@127.0.0.1:5000")]
    public void A_name_and_a_members_address_are_a_whole_configuration(string join, string seed)
    {
        var settings = Read($"failover.join={join}");

        Assert.Equal(seed, Assert.Single(settings.Seeds));
        Assert.Equal(
            ("data/n4", true),
            (settings.DataDirectory, settings.Profile is { AwaitsAdd: true, HasData: true, MayMonitor: true })
        );
        Assert.Empty(settings.Voters);
    }

    [Theory]
    [InlineData("failover.join=http://127.0.0.1:8080", "remoting address")]
    [InlineData("failover.join=127.0.0.1:port", "remoting address")]
    [InlineData("failover.replication.copies=0", "all, auto, or between 1 and 9")]
    [InlineData("failover.replication.min-in-sync=3", "must not be less than")]
    [InlineData("failover.zone=eu west", "failover.zone")]
    public void A_wrong_setting_is_named(string setting, string message)
    {
        var refused = Assert.Throws<SettingsException>(() =>
            Read("failover.join=127.0.0.1:5000", "failover.replication.copies=2", setting)
        );

        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void After_a_restart_the_seeds_are_the_peers_that_were_met_without_those_that_were_removed()
    {
        var file = new DurableFile(Path.Combine(_directory.Path, "peers"));
        var state = new FormationState(
            default,
            1,
            [],
            ImmutableSortedDictionary<PartitionId, View>.Empty,
            false,
            [],
            []
        );
        var peers = new RememberedPeers(file);
        peers.Update([Peer("n1"), Peer("n4")], state);
        peers.Update(
            [],
            state with
            {
                Members = state.Members.Add(new("n1"), new(MemberStage.Removed, "", true, true)),
            }
        );

        // The formation may have been restarted with TLS since.
        foreach (var protocol in (string[])["akka.tcp", "akka.ssl.tcp"])
            Assert.Equal(
                [At("n2", protocol), At("n4", protocol)],
                new RememberedPeers(file).Seeds([At("n1", protocol), At("n2", protocol)], protocol)
            );

        File.WriteAllText(file.Path, "damaged");
        Assert.Equal([At("n1")], new RememberedPeers(file).Seeds([At("n1")], "akka.tcp"));
    }

    private static string At(string host, string protocol = "akka.tcp") => $"{protocol}://failover@{host}:4053";

    private static NodeInfo Peer(string name) => new(new(name), new(1), [], At(name), "", "", 0, "");

    private static NodeSettings Read(params string[] settings) =>
        NodeSettings.From(ConfigurationLoader.Load(null, ["failover.node=n4", .. settings]));
}
