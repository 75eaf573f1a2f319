using System.Text.Json;
using System.Text.Json.Nodes;
using Failover.Client.Local;
using Failover.Messages;

namespace Failover.Client.Api;

/// <summary>Where the nodes are: as told, as the environment says, as <c>up</c> wrote it down, or on this machine.</summary>
internal static class Endpoints
{
    public const string VariableName = "FAILOVER_ENDPOINTS";

    /// <summary>Where a node is installed, this file is, and with its settings the node answers here.</summary>
    private const string InstalledSettings = "/etc/failover/node.conf";
    private const string InstalledNode = "http://127.0.0.1:8080";

    private const string TokenSetting = "failover.http.auth-token=";

    /// <param name="given">The values of <c>--endpoint</c>.</param>
    /// <param name="directory">The value of <c>--dir</c>, if it was given.</param>
    /// <param name="authorities">The value of <c>--ca</c>, if it was given.</param>
    /// <param name="partOf">The local formation that the given endpoints belong to.</param>
    public static FormationClient Connect(
        IReadOnlyList<string> given,
        string? directory,
        TimeSpan timeout,
        Surroundings surroundings,
        string? authorities = null,
        FormationDocument? partOf = null
    )
    {
        var token = surroundings.Variable("FAILOVER_TOKEN") ?? (partOf is null ? null : TokenOf(partOf));
        if (given.Count == 0 && directory is null)
            given =
                surroundings.Variable(VariableName)?.Split([',', ' ', ';'], StringSplitOptions.RemoveEmptyEntries)
                ?? [];
        var local = LocalFormation.In(directory, surroundings);
        if (given.Count == 0 && directory is null && File.Exists(InstalledSettings) && local.TryRead() is null)
            given = [InstalledNode];
        var endpoints = given.Select(Parse).ToArray();
        if (endpoints.Length == 0)
        {
            var formation = local.Read();
            endpoints = [.. formation.Running.Select(node => node.Endpoint)];
            if (endpoints.Length == 0)
                throw new CommandException("no node of this formation runs; start it with: failover up");
            token ??= TokenOf(formation);
        }

        var handler = FormationClient.Handler();
        handler.SslOptions = Authorities(authorities ?? surroundings.Variable(CertificateCheck.VariableName))
            .ForClient();
        return new FormationClient(
            endpoints,
            new()
            {
                Timeout = timeout,
                Token = token is "" ? null : token,
                Handler = handler,
                AwaitsNodes = false,
                Failure = message => new CommandException(message),
            }
        );
    }

    /// <summary>As the nodes read it: in quotes it may have escapes, and any other is taken as it is.</summary>
    private static string? TokenOf(FormationDocument formation)
    {
        var value = formation
            .Settings.LastOrDefault(each => each.StartsWith(TokenSetting, StringComparison.Ordinal))
            ?[TokenSetting.Length..].Trim();
        try
        {
            return value is ['"', ..] ? (string?)JsonNode.Parse(value) : value;
        }
        catch (JsonException)
        {
            return value;
        }
    }

    private static CertificateCheck Authorities(string? file)
    {
        try
        {
            return CertificateCheck.Of(file);
        }
        catch (IOException unusable)
        {
            throw new CommandException(
                $"--ca or {CertificateCheck.VariableName}: {unusable.Message}",
                ExitCode.BadUsage
            );
        }
    }

    public static Uri Parse(string text) =>
        FormationClient.AddressOf(text)
        ?? throw new CommandException(
            $"'{text}' is not an endpoint; expected something like http://127.0.0.1:8081",
            ExitCode.BadUsage
        );
}
