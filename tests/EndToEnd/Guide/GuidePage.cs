using System.Text.RegularExpressions;
using Failover.EndToEnd.Deployment;

namespace Failover.EndToEnd.Guide;

/// <summary>Extracts the commands of a page in docs/.</summary>
internal static partial class GuidePage
{
    /// <summary>The code blocks of the page's section "Three machines".</summary>
    public static string[] Commands(string page) =>
        [
            .. Block
                .Matches(Section.Match(File.ReadAllText($"{DeploymentTools.Repository}/docs/{page}")).Value)
                .Select(block => block.Groups[1].Value),
        ];

    [GeneratedRegex(@"^## Three machines$.*?^## ", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Section { get; }

    [GeneratedRegex(@"^```\n(.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block { get; }
}
