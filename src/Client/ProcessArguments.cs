using System.Text.Unicode;

namespace Failover.Client;

/// <summary>The runtime replaces bytes that are not UTF-8 with U+FFFD, so different keys would arrive as the same argument.</summary>
internal static class ProcessArguments
{
    private const string Original = "/proc/self/cmdline";

    public static bool AreText(string[] args) =>
        args.All(argument => KeyText.IsWellFormed(argument))
        && (
            !args.Any(argument => argument.Contains('\uFFFD', StringComparison.Ordinal))
            || !File.Exists(Original)
            || Utf8.IsValid(File.ReadAllBytes(Original))
        );
}
