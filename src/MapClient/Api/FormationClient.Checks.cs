namespace Failover.Client.Api;

internal sealed partial class FormationClient
{
    /// <summary>Like <see cref="AskAsync"/>, but also returns why there was no response.</summary>
    public async Task<(ApiResponse? Answer, string? Failure)> CheckAsync(
        Uri endpoint,
        string path,
        TimeSpan limit,
        CancellationToken cancel
    )
    {
        var message = Message(new(HttpMethod.Get, path), endpoint, null, limit);
        var attempt = await TryAsync(message, null, limit, cancel).ConfigureAwait(false);
        return (attempt.Answer, attempt.Failure);
    }
}
