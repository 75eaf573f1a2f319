using System.Reflection;

namespace Failover.Chaos.Shop;

internal static class BuiltShop
{
    private static readonly string Program = typeof(BuiltShop)
        .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(attribute => attribute.Key == "ShopProgram")
        .Value!;

    /// <summary>
    /// Copies the solution's build of the sample, with the precompiled libraries of the command's Release build. Without them, an instance
    /// takes twice as long to start.
    /// </summary>
    /// <returns>The executable.</returns>
    public static string CopyTo(string directory)
    {
        Directory.CreateDirectory(directory);
        foreach (var file in new FileInfo(Program).Directory!.GetFiles())
        {
            var precompiled = Path.Combine(CommandLine.BuildDirectory, file.Name);
            File.Copy(File.Exists(precompiled) ? precompiled : file.FullName, Path.Combine(directory, file.Name));
        }

        return Path.Combine(directory, Path.GetFileName(Program));
    }
}
