using System.Runtime.CompilerServices;

namespace Failover.EndToEnd.Deployment;

/// <summary>Helm, Kubernetes and Compose, where <c>.ci/full</c> installs them.</summary>
internal static class DeploymentTools
{
    public static string Bin { get; } =
        Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData),
            "failover/kubernetes-1.34/bin"
        );

    public static string Repository { get; } = Root();

    /// <summary>Runs shell commands in the repository, with the tools on the path.</summary>
    /// <param name="kubeconfig">The only cluster that the commands can reach.</param>
    public static Task<CommandResult> Try(string commands, string kubeconfig = "/dev/null") =>
        CommandLine.Run(
            "sh",
            ["-ec", $"cd \"$0\"; export PATH=\"$1:$PATH\" KUBECONFIG=\"$2\"\n{commands}", Repository, Bin, kubeconfig],
            MaxWait
        );

    private static string Root([CallerFilePath] string here = "") => Path.GetFullPath($"{here}/../../../../..");
}

/// <summary>A test that needs <see cref="DeploymentTools"/>, and is skipped without them.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class DeploymentFactAttribute : FactAttribute
{
    public DeploymentFactAttribute(
        [CallerFilePath] string? sourceFilePath = null,
        [CallerLineNumber] int sourceLineNumber = -1
    )
        : base(sourceFilePath, sourceLineNumber)
    {
        if (!Directory.Exists(DeploymentTools.Bin))
            Skip = $"NOT RUN: there is no {DeploymentTools.Bin}; see install_tools in .ci/full";
    }
}
