using System.CommandLine;
using System.Text.Json;
using Failover.Client.Api;

namespace Failover.Client.Commands;

/// <summary>Commands that read and change the replicated map.</summary>
internal static class MapCommands
{
    public static IEnumerable<Command> All(Surroundings surroundings, Remote remote)
    {
        var key = Symbols.Argument("KEY", "key name");
        var value = Symbols.Argument(
            "VALUE",
            "parsed as JSON if it is an object, array, number, true, false or null; otherwise a string"
        );
        var ifVersion = Symbols.Number(
            "--if-version",
            "only if the key has this version (compare-and-set); 0: only if the key does not exist",
            0,
            long.MaxValue
        );
        var ttl = Symbols.Number("--ttl", "expire the key after this many seconds", 1, 3_000_000_000);
        var stale = Symbols.Flag(
            "--stale",
            "read from the responding node without contacting the primary; the value may be stale"
        );
        var replica = Symbols.Argument("REPLICA", "primary, standby, or a node name");
        replica.CompletionSources.Add(_ => ["primary", "standby", .. remote.NodeNames()]);
        return
        [
            remote.MapCommand(
                "get-state",
                "Print all keys and values held by a replica",
                async (map, parsed, cancel) =>
                {
                    var state = await map.StateAsync(parsed.GetRequiredValue(replica), cancel);
                    if (parsed.GetValue(remote.Json))
                        remote.Print(state);
                    else
                        foreach (var entry in state.EnumerateObject())
                            surroundings.Out.WriteLine(
                                $"{entry.Name}={ValueText.ToText(entry.Value).ReplaceLineEndings("\\n")}"
                            );
                },
                replica,
                remote.Json
            ),
            Keys(surroundings, remote),
            Update(surroundings, remote),
            remote.MapCommand(
                "put",
                "Set a key",
                async (map, parsed, cancel) =>
                {
                    var (name, json) = (parsed.GetRequiredValue(key), ValueText.ToJson(parsed.GetRequiredValue(value)));
                    var written = await map.PutAsync(
                        name,
                        json,
                        parsed.GetValue(ifVersion),
                        parsed.GetValue(ttl),
                        cancel
                    );
                    surroundings.Out.WriteLine($"{name} (version {written.Version}, epoch {written.Epoch})");
                },
                key,
                value,
                ifVersion,
                ttl
            ),
            remote.MapCommand(
                "get",
                "Print the value of a key",
                async (map, parsed, cancel) =>
                {
                    var name = parsed.GetRequiredValue(key);
                    var entry = await map.GetAsync(name, parsed.GetValue(stale), cancel) ?? throw NoSuchKey(name);
                    if (parsed.GetValue(remote.Json))
                        remote.Print(entry);
                    else
                        surroundings.Out.WriteLine(ValueText.ToText(entry.GetProperty("value")));
                },
                key,
                stale,
                remote.Json
            ),
            remote.MapCommand(
                "delete",
                "Delete a key",
                async (map, parsed, cancel) =>
                {
                    var name = parsed.GetRequiredValue(key);
                    if (!await map.DeleteAsync(name, cancel))
                        throw NoSuchKey(name);
                    surroundings.Out.WriteLine($"{name} deleted");
                },
                key
            ),
        ];
    }

    private static Command Keys(Surroundings surroundings, Remote remote)
    {
        var prefix = new Argument<string?>("PREFIX")
        {
            Description = "list only keys that start with this text",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return remote.Command(
            "keys",
            "List the keys, sorted, one per line",
            async (api, parsed, cancel) =>
            {
                var start = ValueText.Typed(parsed.GetValue(prefix) ?? "");
                var keys = await KeyNames.ReadAsync(api, start, cancel);
                if (parsed.GetValue(remote.Json))
                    remote.Print(JsonElement.Parse($"[{string.Join(',', keys.Select(ValueText.Quote))}]"));
                else
                    foreach (var key in keys)
                        surroundings.Out.WriteLine(key.ReplaceLineEndings("\\n"));
                if (keys.Count == 0 && start.Contains('*'))
                    surroundings.Error.WriteLine("failover: warning: PREFIX is plain text; '*' is not a wildcard");
            },
            prefix,
            remote.Json
        );
    }

    private static Command Update(Surroundings surroundings, Remote remote)
    {
        var file = Symbols.Option<string?>(
            "--file",
            "FILE",
            "key=value or export KEY=VALUE lines; # comments; - reads standard input"
        );
        file.Aliases.Add("-f");
        var pairs = new Argument<string[]>("KEY=VALUE")
        {
            Description = "entries to set",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var update = remote.MapCommand(
            "update",
            "Set multiple keys atomically",
            async (map, parsed, cancel) =>
            {
                var name = parsed.GetValue(file);
                var entries = name switch
                {
                    null => UpdateFile.Parse(Array.ConvertAll(parsed.GetValue(pairs) ?? [], ValueText.Typed), null),
                    "-" => await StandardInput.ReadAsync(Read, cancel),
                    _ => await Read(File.OpenRead(Path.Combine(surroundings.WorkingDirectory, name))),
                };
                var written = await map.UpdateAsync(entries, cancel);
                surroundings.Out.WriteLine(
                    $"updated {written.Updated} {(written.Updated == 1 ? "entry" : "entries")} (version {written.Version}, epoch {written.Epoch})"
                );

                Task<IReadOnlyDictionary<string, string>> Read(Stream input) =>
                    UpdateFile.ReadAsync(
                        input,
                        name,
                        doubt => surroundings.Error.WriteLine($"failover: warning: {doubt}"),
                        cancel
                    );
            },
            pairs,
            file
        );
        update.Validators.Add(result =>
        {
            if (result.GetValue(file) is null == (result.GetValue(pairs) is null or []))
                result.AddError("update takes either --file FILE or KEY=VALUE entries");
        });
        return update;
    }

    private static CommandException NoSuchKey(string key) => new($"key '{key}' not found");
}
