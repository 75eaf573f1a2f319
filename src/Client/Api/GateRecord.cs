using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Failover.Client.Api;

/// <summary>
/// A key through which the gates of one command share the epoch up to which all its instances have exited. It is only an optimization
/// that saves the next gate its wait.
/// </summary>
internal sealed class GateRecord(FormationApi api, Uri node, string? lease, string[] command)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>A hash, because the command may contain a password.</summary>
    private readonly string _key =
        "gate-"
        + Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', lease is null ? command : [lease, .. command])))
        )[..16];

    /// <summary>Whether every instance started before this epoch has exited.</summary>
    public async Task<bool> IsVacantAsync(long epoch, CancellationToken cancel) =>
        epoch > 0
        && await api.Client.AskAsync(node, FormationApi.KeyPath(_key), Gate.LostAfter / 2, cancel)
            is { IsSuccess: true } answer
        && EpochIn(FormationApi.Parse(answer, DocumentsContext.Default.JsonElement)) >= epoch - 1;

    /// <summary>Records that earlier epochs are vacant. Also opens a connection and discovers the nodes, for when the command exits.</summary>
    public Task BeganAsync(long epoch) =>
        TryAsync(async cancel =>
        {
            await api.ClusterAsync(cancel);
            await NoteAsync(epoch - 1, cancel);
        });

    /// <summary>Records that this epoch is vacant too, but only if a newer one has begun: until then the command may start again.</summary>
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

    // A delayed write that overwrites a newer epoch only makes a gate wait.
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
            // Without the record, the next gate just waits.
        }
    }

    private static long? EpochIn(JsonElement entry) =>
        entry.TryGetProperty("value", out var value) && value.ValueKind == JsonValueKind.Number
            ? value.GetInt64()
            : null;
}
