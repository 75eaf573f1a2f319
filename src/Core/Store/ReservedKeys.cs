using System.Buffers;
using System.Globalization;

namespace Failover.Core.Store;

/// <summary>Keys for internal use. They are in no database, so listings and flushes do not cover them.</summary>
/// <remarks>
/// The formation's state is recognized by name, and not moved behind a prefix, because operators keep copies of the handler scripts that an
/// upgrade does not replace.
/// </remarks>
internal static class ReservedKeys
{
    /// <summary>The table of the handlers' in-sync list and the gates' records, which clients can read by name.</summary>
    public const int StateTable = Databases.Count;

    /// <summary>The table of values that an import has not finished. Clients never see them.</summary>
    public const int StagingTable = StateTable + 1;

    private const int GateDigits = 16;

    private static readonly SearchValues<byte> LowerHex = SearchValues.Create("0123456789abcdef"u8);

    private static ReadOnlySpan<byte> GatePrefix => "gate-"u8;

    private static ReadOnlySpan<byte> StagingPrefix => [0xFF, 0x1F, (byte)'i', (byte)'m', (byte)'p', 0x1F];

    public static bool Contains(ReadOnlySpan<byte> key) => IsState(key) || IsStaging(key);

    /// <summary>Whether a command changes a reserved key. A gate needs only the role <c>write</c>, so storing an epoch in its record does not count.</summary>
    public static bool NeedsAdmin(Command command) =>
        command switch
        {
            Command.Put put => Contains(put.Key.Span) && !IsGateNote(put),
            Command.Delete delete => Contains(delete.Key.Span),
            Command.Add add => Contains(add.Key.Span),
            Command.Update update => update.Entries.Any(entry => Contains(entry.Key.Span)),
            Command.Transaction transaction => transaction.Changes.Any(change => Contains(change.Key.Span)),
            _ => false,
        };

    public static bool IsStaging(ReadOnlySpan<byte> key) => key is [0xFF, ..] && key.StartsWith(StagingPrefix);

    /// <summary>A key in <see cref="StagingTable"/>.</summary>
    public static Bytes Staging(ReadOnlySpan<byte> name) => new((byte[])[.. StagingPrefix, .. name]);

    /// <summary>The key's database, or one of the reserved tables that follow the databases.</summary>
    public static int TableOf(ReadOnlySpan<byte> key) =>
        IsState(key) ? StateTable
        : IsStaging(key) ? StagingTable
        : Databases.DatabaseOf(key);

    private static bool IsState(ReadOnlySpan<byte> key) =>
        key.SequenceEqual("application-in-sync"u8) || IsGateRecord(key);

    private static bool IsGateRecord(ReadOnlySpan<byte> key) =>
        key.Length == GatePrefix.Length + GateDigits
        && key.StartsWith(GatePrefix)
        && !key[GatePrefix.Length..].ContainsAnyExcept(LowerHex);

    private static bool IsGateNote(Command.Put put) =>
        IsGateRecord(put.Key.Span)
        && put.Ttl == TimeSpan.Zero
        && long.TryParse(put.Value.Span, NumberStyles.None, CultureInfo.InvariantCulture, out _);
}
