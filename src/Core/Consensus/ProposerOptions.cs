namespace Failover.Core.Consensus;

internal sealed record ProposerOptions
{
    public required NodeId Self { get; init; }

    /// <summary>Makes this process's ballots unique.</summary>
    public required Incarnation Incarnation { get; init; }

    /// <summary>The voters to ask until a committed state is known.</summary>
    public required VoterConfiguration VoterConfiguration { get; init; }

    /// <summary>This node's formation; null if it has never joined one.</summary>
    public FormationId? Formation { get; init; }

    /// <summary>How long to wait for a majority before retrying with a higher ballot.</summary>
    /// <value>Default 100 ms.</value>
    public TimeSpan RoundTimeout { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How often to ask again while a lease blocks the change: a voter may learn that its holder has exited.</summary>
    /// <value>Default 10 ms.</value>
    public TimeSpan RecheckEvery { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>The minimum back-off after a lost round. It grows with each further loss, at a different rate on each node.</summary>
    /// <value>Default 4 ms.</value>
    public TimeSpan BackOff { get; init; } = TimeSpan.FromMilliseconds(4);
}
