using Failover.Core.Replication;

namespace Failover.Core.Sites;

/// <summary>Measures how recent this site's copy is, by comparing its log positions with those that the other site reports.</summary>
/// <remarks>Not persisted: a restarted process cannot know what the other site wrote while it was down.</remarks>
internal sealed class CopyProgress
{
    private Sample? _newest;

    /// <summary>The oldest sample that this site has not reached. Under load, it never reaches the newest one.</summary>
    private Sample? _target;

    /// <param name="Positions">By partition; null where the other site's position is unknown.</param>
    private sealed record Sample(Instant At, Dictionary<PartitionId, Position?> Positions);

    /// <summary>This site holds everything that the other one had at this instant; null if no such instant is known.</summary>
    public Instant? CompleteAsOf { get; private set; }

    /// <param name="maxGap">A partition without a primary keeps its position, unless contact was lost for longer than this.</param>
    public void OnOther(SiteReport other, Instant askedAt, TimeSpan maxGap)
    {
        if (other.Partitions.IsEmpty || askedAt < _newest?.At)
            return;
        var previous = askedAt - _newest?.At <= maxGap ? _newest!.Positions : null;
        _newest = new(
            askedAt,
            other
                .Partitions.DistinctBy(p => p.Id)
                .ToDictionary(p => p.Id, p => p.Last ?? previous?.GetValueOrDefault(p.Id))
        );
        if (_target is null || _target.Positions.ContainsValue(null))
            _target = _newest;
    }

    public void Compare(SiteReport own)
    {
        if (_target is null)
            return;
        if (HasReached(own, _newest!))
            (CompleteAsOf, _target) = (_newest!.At, null);
        else if (HasReached(own, _target))
            (CompleteAsOf, _target) = (_target.At, _newest);
    }

    private static bool HasReached(SiteReport own, Sample sample) =>
        own.Partitions.Length == sample.Positions.Count
        && own.Partitions.All(p => p.Last >= sample.Positions.GetValueOrDefault(p.Id));
}
