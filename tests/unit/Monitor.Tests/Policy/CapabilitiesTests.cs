using Failover.Core.Membership;
using Failover.Core.Tests;
using static Failover.Core.Tests.Cast;

namespace Failover.Monitor.Tests.Policy;

/// <summary>The features of a newer release are used once all members have them.</summary>
public sealed class CapabilitiesTests : PolicyStories
{
    [Fact]
    public void The_level_rises_when_the_last_member_speaks_it()
    {
        GivenFormation();
        Spelled.Equal([], Hears(New(ReplicaA, ReplicaRole.Primary)));
        Spelled.Equal([], Hears(New(ReplicaB)));

        Spelled.Equal([Propose(new Change.RaiseLevel(ProtocolLevel.Newest))], Hears(New(ReplicaC)));
        Spelled.Equal([], After(100));
    }

    [Fact]
    public void Where_upgrades_are_manual_it_waits_for_the_operator()
    {
        Given(OptionsOf(M, PolicyRole.Monitor) with { UpgradesItself = false });
        The_members_are_upgraded();

        Spelled.Equal([], After(100));
    }

    [Fact]
    public void A_level_below_the_minimum_rises_without_the_operator_and_without_hearing_every_member()
    {
        Given(OptionsOf(M, PolicyRole.Monitor) with { UpgradesItself = false });
        var state = GivenFormation() with { Version = 2, Level = default };

        Spelled.Equal([Propose(new Change.RaiseLevel(ProtocolLevel.Minimum))], Learns(state));
    }

    [Fact]
    public void Only_the_Monitor_raises_it()
    {
        Given(OptionsOf(A, PolicyRole.StandIn));
        The_members_are_upgraded();

        Spelled.Equal([], After(100));
    }

    [Fact]
    public void Signatures_are_demanded_when_the_last_member_signs()
    {
        var state = GivenFormation() with { Version = 2, Level = ProtocolLevel.Newest };
        Learns(state);
        Hears(New(ReplicaA, ReplicaRole.Primary) with { Signs = true });
        Spelled.Equal([], Hears(New(ReplicaB) with { Signs = true }));

        Spelled.Equal([Propose(new Change.RequireSignatures())], Hears(New(ReplicaC) with { Signs = true }));
    }

    [Fact]
    public void A_new_formation_begins_with_what_its_founders_can_do()
    {
        Learns(null);
        Hears(Empty(ReplicaA) with { SupportedLevels = ProtocolLevelRange.Own, Signs = true });
        Hears(Empty(ReplicaB) with { SupportedLevels = ProtocolLevelRange.Own, Signs = true });

        var bootstrap = Hears(Empty(ReplicaC) with { SupportedLevels = ProtocolLevelRange.Own, Signs = true });

        var create = Assert.IsType<Change.Create>(Assert.IsType<PolicyEffect.Propose>(Assert.Single(bootstrap)).Change);
        Assert.Equal((ProtocolLevel.Newest, true), (create.Level, create.IsSigned));
    }

    private void The_members_are_upgraded()
    {
        GivenFormation();
        foreach (var replica in (ReplicaId[])[ReplicaA, ReplicaB, ReplicaC])
            Hears(New(replica, replica == ReplicaA ? ReplicaRole.Primary : ReplicaRole.Standby));
    }

    private static NodeReport New(ReplicaId replica, ReplicaRole role = ReplicaRole.Standby) =>
        Report(replica, role) with
        {
            SupportedLevels = ProtocolLevelRange.Own,
        };
}
