using System.Runtime.CompilerServices;

namespace Failover.EndToEnd;

/// <summary>Skipped, with the reason, where <c>up --garnet</c> would first have to install Garnet: that is some 600 MB.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class GarnetFactAttribute : FactAttribute
{
    private static readonly string Installed = Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData),
        "failover"
    );

    public GarnetFactAttribute(
        [CallerFilePath] string? sourceFilePath = null,
        [CallerLineNumber] int sourceLineNumber = -1
    )
        : base(sourceFilePath, sourceLineNumber)
    {
        var isThere =
            Directory.Exists(Installed)
            && Directory.GetFiles(Installed, "garnet-server", SearchOption.AllDirectories).Length > 0;
        if (!isThere || !File.Exists("/usr/bin/redis-cli"))
            Skip = "NOT RUN: start `failover up --garnet` once, which installs it or says what it needs";
    }
}
