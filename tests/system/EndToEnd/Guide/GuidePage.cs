using System.Text.RegularExpressions;
using Failover.EndToEnd.Deployment;

namespace Failover.EndToEnd.Guide;

/// <summary>A page in docs/operate, or a part of one, from which tests take their commands.</summary>
internal sealed partial class GuidePage(string location, string text)
{
    /// <summary>The only code block here, without the indentation of its list item.</summary>
    public string Commands =>
        Block.Matches(text) is [var block]
            ? Regex.Replace(block.Groups["code"].Value, $"(?m)^{block.Groups["indent"].Value}", "")
            : throw new InvalidOperationException($"{location} must have exactly one sh block");

    public static GuidePage Section(string page, string heading) =>
        new GuidePage(page, File.ReadAllText($"{DeploymentTools.Repository}/docs/operate/{page}")).Part(
            heading,
            $"^## {Regex.Escape(heading)}$",
            end: "^## "
        );

    /// <summary>The commands of the numbered step that begins with this title in bold.</summary>
    public string Step(string title) =>
        Part(title, $@"^\d+\. \*\*{Regex.Escape(title)}\.?\*\*", end: @"^\d+\. |^### ").Commands;

    private GuidePage Part(string name, string start, string end) =>
        Regex.Matches(text, $@"(?ms){start}.*?(?={end}|\z)") is [var part]
            ? new GuidePage($"{location}, \"{name}\"", part.Value)
            : throw new InvalidOperationException($"{location} must have exactly one \"{name}\"");

    [GeneratedRegex(@"^(?<indent> *)```sh\n(?<code>.*?)^ *```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block { get; }
}
