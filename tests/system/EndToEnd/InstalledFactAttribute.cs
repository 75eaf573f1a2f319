using System.Runtime.CompilerServices;

namespace Failover.EndToEnd;

/// <summary>A test with a real server. Skipped, with the reason, where it is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class InstalledFactAttribute : FactAttribute
{
    /// <param name="packages">Debian's packages, separated by spaces.</param>
    /// <param name="programs">Their programs, separated by spaces.</param>
    public InstalledFactAttribute(
        string packages,
        string programs,
        [CallerFilePath] string? sourceFilePath = null,
        [CallerLineNumber] int sourceLineNumber = -1
    )
        : base(sourceFilePath, sourceLineNumber)
    {
        if (programs.Split(' ').FirstOrDefault(program => !File.Exists(program)) is { } missing)
            Skip = $"NOT RUN: there is no {missing}; apt-get install {packages}";
    }
}
