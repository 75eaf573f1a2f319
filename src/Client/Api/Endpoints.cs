using Failover.Client.Local;
using Failover.Messages;

namespace Failover.Client.Api;

/// <summary>Finds the nodes: from the options, the environment, the formation that <c>up</c> started, or the installed node.</summary>
internal static class Endpoints
{
    public const string VariableName = "FAILOVER_ENDPOINTS";

    private const string TokenSetting = "failover.http.auth-token";
    private const string TokenFileSetting = "failover.http.token-file";

    /// <param name="given">The values of <c>--endpoint</c>.</param>
    /// <param name="directory">The value of <c>--dir</c>, if it was given.</param>
    /// <param name="authorities">The value of <c>--ca</c>, if it was given.</param>
    /// <param name="partOf">The local formation that the given endpoints belong to.</param>
    public static FormationClient Connect(
        IReadOnlyList<string> given,
        string? directory,
        TimeSpan timeout,
        CommandEnvironment environment,
        string? authorities = null,
        FormationDocument? partOf = null
    )
    {
        var token = environment.Variable("FAILOVER_TOKEN") ?? (partOf is null ? null : TokenOf(partOf));
        authorities ??= environment.Variable(CertificateCheck.VariableName);
        if (given.Count == 0 && directory is null)
            given = Split(environment.Variable(VariableName));
        var local = LocalFormation.In(directory, environment);
        if (
            given.Count == 0
            && directory is null
            && new InstalledNode() is { Exists: true } own
            && local.TryRead() is null
        )
        {
            var installed = own.Variables();
            given = Split(installed[VariableName]);
            token ??= installed.GetValueOrDefault("FAILOVER_TOKEN");
            authorities ??= installed.GetValueOrDefault(CertificateCheck.VariableName);
        }

        var endpoints = given.Select(Parse).ToArray();
        if (endpoints.Length == 0)
        {
            var formation = local.Read();
            endpoints = [.. formation.Running.Select(node => node.Endpoint)];
            if (endpoints.Length == 0)
                throw new CommandException("no node of this formation is running; start it with: failover up");
            token ??= TokenOf(formation);
        }

        var handler = FormationClient.Handler();
        handler.SslOptions = Authorities(authorities).ForClient();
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

    private static string[] Split(string? endpoints) =>
        endpoints?.Split([',', ' ', ';'], StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>The auth token in the settings of a local formation, or else the first admin token in its token file.</summary>
    private static string? TokenOf(FormationDocument formation) =>
        formation.ValueOf(TokenSetting)
        ?? (
            formation.ValueOf(TokenFileSetting) is { } file && File.Exists(file)
                ? AdminToken.In(File.ReadLines(file))
                : null
        );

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
