using System.Text.Json;

namespace Failover.Client.Api;

/// <summary>Posts events to the log pipeline. Rejected events are reported, and do not block the others.</summary>
/// <param name="error">Receives those reports.</param>
/// <param name="keepsTrying">Whether to wait through an outage once an event has been accepted.</param>
internal sealed class LogSender(FormationClient client, TextWriter error, bool keepsTrying)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public int Accepted { get; private set; }

    public int Refused { get; private set; }

    /// <param name="events">The events with their input line numbers.</param>
    /// <exception cref="CommandException">The request failed for a reason other than an invalid event.</exception>
    public async Task SendAsync(IReadOnlyList<(int Line, NewLogEvent Event)> events, CancellationToken cancel)
    {
        if (events.Count == 0)
            return;
        var lines = events.Select(each => JsonSerializer.Serialize(each.Event, DocumentsContext.Compact.NewLogEvent));
        // Each event has an id, so a retry is safe.
        var request = new ApiRequest(HttpMethod.Post, "/api/logs", string.Join('\n', lines)) { IsIdempotent = true };
        var answer = await AskAsync(request, cancel);
        if (answer.IsSuccess)
        {
            Accepted += events.Count;
        }
        else if (answer.Status is not (400 or 413))
        {
            throw new CommandException(ReasonOf(answer));
        }
        else if (events is [var one])
        {
            Refuse(one.Line, ReasonOf(answer));
        }
        else
        {
            // Some event is invalid or too large. Bisect the batch, so that all others are accepted.
            var half = events.Count / 2;
            await SendAsync([.. events.Take(half)], cancel);
            await SendAsync([.. events.Skip(half)], cancel);
        }
    }

    public void Refuse(int line, string reason)
    {
        Refused++;
        error.WriteLine($"failover: line {line} was rejected: {reason}");
    }

    private async Task<ApiResponse> AskAsync(ApiRequest request, CancellationToken cancel)
    {
        for (var isReported = false; ; isReported = true)
        {
            string reason;
            try
            {
                var answer = await client.SendAsync(request, cancel);
                if (answer.Status is not (429 or 503) || !MayWait())
                    return answer;
                reason = ReasonOf(answer);
            }
            catch (CommandException nobody) when (MayWait())
            {
                reason = nobody.Message;
            }

            if (!isReported)
                await error.WriteLineAsync(
                    $"failover: {reason}; retrying until the events are accepted",
                    CancellationToken.None
                );
            await Task.Delay(Pause, cancel);
        }

        // If nothing was ever accepted, the address is wrong, or there is no pipeline.
        bool MayWait() => Accepted > 0 && keepsTrying;
    }

    private static string ReasonOf(ApiResponse answer) =>
        answer.Problem?.Detail ?? $"{answer.Endpoint} returned HTTP {answer.Status}";
}
