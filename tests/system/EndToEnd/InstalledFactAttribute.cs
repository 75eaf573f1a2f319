using System.Runtime.CompilerServices;

namespace Failover.EndToEnd;

/// <summary>A test with a real server. Skipped, with the reason, where it is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class InstalledFactAttribute : FactAttribute
{
    /// <param name="package">Debian's package.</param>
    /// <param name="program">The program that it brings.</param>
    public InstalledFactAttribute(
        string package,
        string program,
        [CallerFilePath] string? sourceFilePath = null,
        [CallerLineNumber] int sourceLineNumber = -1
    )
        : base(sourceFilePath, sourceLineNumber)
    {
        if (!File.Exists(program))
            Skip = $"NOT RUN: there is no {program}; apt-get install {package}";
    }
}
