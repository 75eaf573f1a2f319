namespace Failover.Node.Status;

// Part of the HTTP API: members may be added, never renamed.

/// <summary>The operator's application on one node, as its handler reports it.</summary>
/// <param name="Role"><c>primary</c>, <c>standby</c> or <c>stopped</c>.</param>
/// <param name="Serving">It is the primary, and accepts writes.</param>
/// <param name="Eligible">It has every acknowledged write, and may be promoted.</param>
/// <param name="Lag">How far a standby is behind the primary, in the unit of the position; null if unknown.</param>
internal sealed record ApplicationDocument(string Role, bool Serving, bool Eligible, long? Position, long? Lag);
