using System.Runtime.InteropServices;

namespace Failover.Client;

/// <summary>Resolves paths as the kernel does. .NET removes <c>..</c> textually, which leads elsewhere in a linked directory.</summary>
internal static partial class Paths
{
    /// <returns>The absolute path without symbolic links, or null if it does not exist. On Windows, the path as given.</returns>
    public static string? Real(string path) => OperatingSystem.IsWindows() ? path : RealPath(path, 0);

    [LibraryImport("libc", EntryPoint = "realpath", StringMarshalling = StringMarshalling.Utf8)]
    private static partial string? RealPath(string path, nint buffer);
}
