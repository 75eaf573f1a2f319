using System.CommandLine;
using System.Net;
using Failover.Client.Setup;

namespace Failover.Client.Commands;

/// <summary>Generates everything that a formation needs to run on a network.</summary>
internal static class InitCommand
{
    public static Command Create(CommandEnvironment environment)
    {
        var nodes = new Argument<string[]>("NAME=ADDRESS")
        {
            Description = "each node's host name and IP address; a name alone gets only a certificate",
            Arity = ArgumentArity.OneOrMore,
        };
        var output = OptionFactory.Option<string>("--out", "DIR", "directory of the credentials");
        output.DefaultValueFactory = _ => "credentials";
        var hosts = OptionFactory.Option<string[]>(
            "--host",
            "HOST",
            "another DNS name or IP address for the certificates, such as a load balancer's; repeatable"
        );
        var add = OptionFactory.Flag("--add", "prepare more nodes with the existing credentials");
        var renew = OptionFactory.Flag("--renew", "replace the certificates of existing nodes");
        var init = OptionFactory.Command(
            "init",
            "Generate a formation's secret, CA, certificates, tokens and node configurations",
            nodes,
            output,
            hosts,
            add,
            renew
        );
        init.SetAction(parsed =>
        {
            var named = Parse(parsed.GetRequiredValue(nodes));
            var path = parsed.GetRequiredValue(output);
            var directory = new CredentialsDirectory(
                Path.GetFullPath(path, environment.WorkingDirectory),
                [.. (parsed.GetValue(hosts) ?? []).Select(Host)],
                DateTimeOffset.UtcNow
            );
            var written = string.Join(", ", named.Select(node => Path.Combine(path, node.Name)));
            switch (parsed.GetValue(add), parsed.GetValue(renew))
            {
                case (true, true):
                    throw new CommandException("--add and --renew cannot be combined", ExitCode.BadUsage);
                case (true, _):
                    directory.Add(named);
                    environment.Out.WriteLine($"created {written}");
                    break;
                case (_, true):
                    directory.Renew(named);
                    environment.Out.WriteLine($"renewed tls/tls.crt and tls/tls.key in {written}");
                    break;
                default:
                    directory.Create(named);
                    environment.Out.WriteLine(
                        $"""
                        created {written}: each holds one node's files for /etc/failover
                        clients need {Path.Combine(path, "ca.crt")} and a token from {Path.Combine(path, "tokens")}
                        keep {Path.Combine(path, "ca.key")} off the nodes; --add and --renew need it
                        """
                    );
                    break;
            }
        });
        return init;
    }

    private static NodeAddress[] Parse(string[] arguments)
    {
        NodeAddress[] nodes = [.. arguments.Select(Node)];
        return nodes.CountBy(node => node.Name).FirstOrDefault(name => name.Value > 1).Key is { } repeated
            ? throw new CommandException($"{repeated} is named twice", ExitCode.BadUsage)
            : nodes;
    }

    private static NodeAddress Node(string argument) =>
        argument.Split('=') switch
        {
            [var name] when IsNodeName(name) => new(name, null),
            [var name, var text] when IsNodeName(name) && IPAddress.TryParse(text, out var address) => new(
                name,
                address
            ),
            _ => throw new CommandException(
                $"'{argument}' is not a host name and an IP address, such as node-0=10.0.0.10",
                ExitCode.BadUsage
            ),
        };

    /// <summary>A node's name is also the name of its directory, beside the shared files.</summary>
    private static bool IsNodeName(string name) =>
        Uri.CheckHostName(name) == UriHostNameType.Dns
        && name is not ("ca.crt" or "ca.key" or "secret" or "tokens" or "node.conf");

    private static string Host(string host) =>
        Uri.CheckHostName(host is ['*', '.', .. var domain] ? domain : host) == UriHostNameType.Unknown
            ? throw new CommandException($"--host takes a DNS name or an IP address, not '{host}'", ExitCode.BadUsage)
            : host;
}
