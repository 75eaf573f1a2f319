using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Node.Membership;
using Failover.Node.Tests.Configuration;

namespace Failover.Node.Tests.Membership;

public sealed class RemotingGuardTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly NodeDirectory _disk;

    public RemotingGuardTests() => _disk = NodeDirectory.Open(_directory.Path, new("a"), TimeProvider.System);

    public void Dispose()
    {
        _disk.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false, "failover.insecure=on")]
    [InlineData(false, "akka.remote.dot-netty.tcp.enable-ssl=on")]
    public void A_node_without_a_formation_requires_the_secret(bool isRequired, params string[] settings)
    {
        using var guard = Start(settings);

        Assert.Equal(isRequired, guard.Authentication.IsRequired);
    }

    [Theory]
    [InlineData(4, true, false)]
    [InlineData(5, false, false)]
    [InlineData(5, true, true)]
    public void A_member_requires_it_once_all_can_prove_it_and_also_right_after_a_restart(
        int level,
        bool isSigned,
        bool isRequired
    )
    {
        using var guard = Start();
        new Failover.Node.Heartbeats.AcceptorStore(_disk).Save(new FormationId(Guid.NewGuid()));

        var state = new FormationState(
            default,
            1,
            [],
            ImmutableSortedDictionary<PartitionId, View>.Empty,
            false,
            [],
            []
        );
        guard.Learn(state with { Level = new ProtocolLevel(level), IsSigned = isSigned });
        using var restarted = Start();

        Assert.Equal((isRequired, isRequired), (guard.Authentication.IsRequired, restarted.Authentication.IsRequired));
    }

    private RemotingGuard Start(params string[] settings)
    {
        var guard = new RemotingGuard(SettingsTests.Read(["failover.secret=0123456789abcdef", .. settings]));
        guard.Restore(_disk);
        return guard;
    }
}
