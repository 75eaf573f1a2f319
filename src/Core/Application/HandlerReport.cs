using System.Globalization;

namespace Failover.Core.Application;

internal enum ServerRole
{
    /// <summary>It is not running, or does not respond.</summary>
    Stopped,
    Standby,
    Primary,
}

/// <param name="Position">The position up to which it has the primary's writes.</param>
internal readonly record struct StandbyPosition(NodeId Node, long Position);

/// <summary>A server's state, which its handler prints as one line of key=value words.</summary>
/// <param name="Position">The replication position, in a unit that the application chooses.</param>
internal sealed record HandlerReport(ServerRole Role, long? Position = null)
{
    public const string Prefix = "failover-report:";

    /// <summary>False if the handler knows that its server lacks data, whatever the <see cref="EligibleSet"/> says.</summary>
    public bool IsPromotable { get; init; } = true;

    /// <summary>The primary acknowledges a write only when the standbys that it was given have it.</summary>
    public bool IsSynchronous { get; init; }

    /// <summary>The servers that replicate from this one.</summary>
    public ImmutableArray<StandbyPosition> Standbys { get; init; } = [];

    /// <summary>Unknown keys are ignored, so that a handler may add its own.</summary>
    /// <returns>Null if the line is not a valid report.</returns>
    public static HandlerReport? Parse(string line)
    {
        if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is not [Prefix, .. var words])
            return null;
        HandlerReport? report = new(ServerRole.Stopped);
        foreach (var word in words)
            report = report?.With(word);
        return Array.Exists(words, word => word.StartsWith("role=", StringComparison.Ordinal)) ? report : null;
    }

    /// <returns>Null if that node's server does not replicate from this one.</returns>
    public long? PositionOf(NodeId standby) =>
        Standbys.Where(s => s.Node == standby).Select(s => (long?)s.Position).FirstOrDefault();

    public bool Equals(HandlerReport? other) =>
        other is not null
        && (Role, Position, IsPromotable, IsSynchronous)
            == (other.Role, other.Position, other.IsPromotable, other.IsSynchronous)
        && Standbys.SequenceEqual(other.Standbys);

    public override int GetHashCode() => HashCode.Combine(Role, Position);

    private HandlerReport? With(string word) =>
        word.Split('=', 2) switch
        {
            ["role", "stopped"] => this with { Role = ServerRole.Stopped },
            ["role", "standby"] => this with { Role = ServerRole.Standby },
            ["role", "primary"] => this with { Role = ServerRole.Primary },
            ["position", ""] => this,
            ["position", var text] when Number(text) is { } position => this with { Position = position },
            ["eligible", "yes" or "no"] and [_, var text] => this with { IsPromotable = text == "yes" },
            ["synchronous", "yes" or "no"] and [_, var text] => this with { IsSynchronous = text == "yes" },
            ["standby", var text] when text.Split(':') is [not "" and var node, var at] && Number(at) is { } position =>
                this with
                {
                    Standbys = Standbys.Add(new(new(node), position)),
                },
            ["role" or "position" or "eligible" or "synchronous" or "standby", _] or [_] => null,
            _ => this,
        };

    private static long? Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
