using Spectre.Console;

namespace Failover.Client.Output;

/// <summary>Borderless tables, which look the same in a terminal and in a pipe.</summary>
internal static class PlainTable
{
    public static Table Of(params IEnumerable<string> headings) =>
        new Table()
            .NoBorder()
            .AddColumns([.. headings.Select(heading => new TableColumn(heading).NoWrap().Padding(0, 0, 2, 0))]);
}
