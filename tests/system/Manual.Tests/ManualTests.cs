using System.Text.RegularExpressions;

namespace Failover.Manual.Tests;

public sealed partial class ManualTests
{
    private static readonly string Root = Repository.Root;

    [Fact]
    public void Every_link_leads_to_a_file_and_a_heading()
    {
        var links = (
            from page in Files("*.md")
            from Match link in Link().Matches(Prose(page))
            select (Page: page, Path: link.Groups["path"].Value, Anchor: link.Groups["anchor"].Value)
        ).ToArray();

        var broken =
            from link in links
            let target = link.Path is "" ? link.Page : Path.Combine(Path.GetDirectoryName(link.Page)!, link.Path)
            where !Path.Exists(target) || (link.Anchor is not "" && !Anchors(target).Contains(link.Anchor))
            select $"{Path.GetRelativePath(Root, link.Page)}: {link.Path}#{link.Anchor}";

        Assert.NotEmpty(links);
        Assert.Equal("", string.Join('\n', broken));
    }

    [Fact]
    public void The_README_lists_every_page() =>
        Assert.All(Files(Path.Combine(Root, "docs"), "*.md"), page =>
            Assert.Contains(
                $"](docs/{Path.GetFileName(Path.GetDirectoryName(page))}/{Path.GetFileName(page)}) |",
                File.ReadAllText(Path.Combine(Root, "README.md")),
                StringComparison.Ordinal
            )
        );

    [Fact]
    public void Sources_and_settings_name_only_pages_that_exist()
    {
        var missing =
            from file in ((string[])["*.cs", "*.js", "*.conf", "*.sh", "*.yml", "*.yaml"]).SelectMany(Files)
            from Match page in Page().Matches(File.ReadAllText(file))
            where !File.Exists(Path.Combine(Root, page.Value))
            select $"{Path.GetRelativePath(Root, file)}: {page.Value}";

        Assert.Equal("", string.Join('\n', missing));
    }

    private static IEnumerable<string> Files(string pattern) => Files(Root, pattern);

    private static IEnumerable<string> Files(string folder, string pattern) =>
        Directory
            .EnumerateDirectories(folder)
            .Where(child => Path.GetFileName(child) is not ("bin" or "obj" or "node_modules" or ['.', ..]))
            .SelectMany(child => Files(child, pattern))
            .Concat(Directory.EnumerateFiles(folder, pattern));

    private static string Prose(string page) => CodeBlock().Replace(File.ReadAllText(page), "");

    /// <summary>As GitHub derives them from the headings.</summary>
    private static IEnumerable<string> Anchors(string page) =>
        from line in Prose(page).Split('\n')
        where line.StartsWith('#')
        select Punctuation().Replace(line.TrimStart('#').Trim(), "").Replace(' ', '-').ToLowerInvariant();

    [GeneratedRegex(@"\]\((?!https?:)(?<path>[^)#\s]*)(#(?<anchor>[^)\s]+))?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"(?<![\w/])docs/[a-z/-]+\.md")]
    private static partial Regex Page();

    [GeneratedRegex("```.*?```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Punctuation();
}
