using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Failover.Client.Api;

/// <summary>
/// The word between the gates before one command, through the map: up to which epoch nothing of it runs any more. It is never needed, and
/// saves the next gate its wait.
/// </summary>
internal sealed class GateRecord(FormationApi api, Uri node, string? lease, string[] command)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Not the command itself: there may be a password in it.</summary>
    private readonly string _key =
        "gate-"
        + Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', lease is null ? command : [lease, .. command])))
        )[..16];

    /// <summary>Whether nothing runs that was started before this epoch.</summary>
    public async Task<bool> IsVacantAsync(long epoch, CancellationToken cancel) =>
        epoch > 0
        && await api.Client.AskAsync(node, FormationApi.KeyPath(_key), Gate.LostAfter / 2, cancel)
            is { IsSuccess: true } answer
        && EpochIn(FormationApi.Parse(answer, DocumentsContext.Default.JsonElement)) >= epoch - 1;

    /// <summary>Notes the same as soon as the gate is open. So the way there is known, and other nodes too, when the command has ended.</summary>
    public Task BeganAsync(long epoch) =>
        TryAsync(async cancel =>
        {
            await api.ClusterAsync(cancel);
            await NoteAsync(epoch - 1, cancel);
        });

    /// <summary>Notes that nothing runs that was started in this epoch or before, if that stays so: until a newer one has begun, the command may start again.</summary>
    public Task EndedAsync(PrimaryDocument role) =>
        TryAsync(async cancel =>
        {
            if (
                (await api.ClusterAsync(cancel)).Partitions.Any(p =>
                    p.Partition == role.Partition && p.Epoch > role.Epoch
                )
            )
                await NoteAsync(role.Epoch, cancel);
        });

    // A late one that replaces a newer one only makes somebody wait.
    private Task<ApiResponse> NoteAsync(long epoch, CancellationToken cancel) =>
        api.Client.SendAsync(
            new ApiRequest(HttpMethod.Put, FormationApi.KeyPath(_key), $$"""{"value":{{epoch}}}""")
            {
                IsIdempotent = true,
            },
            cancel
        );

    private static async Task TryAsync(Func<CancellationToken, Task> note)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            await note(timeout.Token);
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            // Then the next gate waits.
        }
    }

    private static long? EpochIn(JsonElement entry) =>
        entry.TryGetProperty("value", out var value) && value.ValueKind == JsonValueKind.Number
            ? value.GetInt64()
            : null;
}
