namespace Failover.Storage.Legacy;

/// <summary>
/// Makes older releases refuse a partition before they read its format 6 log, which 3f90a65 would set aside as corrupt.
/// They open the snapshot whose name sorts last, so the guard poses as one, with nothing but a format 6 preamble.
/// </summary>
internal static class DowngradeGuard
{
    public static string PathIn(string directory) => Path.Combine(directory, "format.snapshot");

    public static void Write(IDisk disk, string directory) =>
        disk.WriteAtomically(PathIn(directory), "FOVRSNP60.3.0\0\0\0"u8);
}
