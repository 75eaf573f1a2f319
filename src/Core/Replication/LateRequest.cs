namespace Failover.Core.Replication;

/// <summary>
/// A slow request whose result was discarded because it missed its deadline. Its router retries with the little time that is
/// left, and a second run would only block the partition again.
/// </summary>
internal sealed class LateRequest(ReplicaInput.Write request, TimeSpan took, Instant endedAt)
{
    /// <summary>The slow run may have been an outlier, so a later retry gets another chance.</summary>
    public Instant ForgetAt => endedAt + took;

    public bool WouldBeLateAgain(ReplicaInput.Write retry, Instant now) =>
        request.IsSameRequest(retry) && retry.Deadline?.At < now + took;
}

internal static class WriteAttempts
{
    /// <summary>Whether two writes are attempts of one request.</summary>
    public static bool IsSameRequest(this ReplicaInput.Write write, ReplicaInput.Write other) =>
        (write.Session, other.Session) is ({ } session, { } otherSession)
        && (session.Client, session.Request) == (otherSession.Client, otherSession.Request)
        && write.Command.Fingerprint == other.Command.Fingerprint;
}
