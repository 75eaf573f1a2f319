using System.Diagnostics;
using System.Text.Json;
using Failover.Core.Membership;
using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>
/// One node after the other is replaced by another release, on its data, under load: up, back while the new release keeps that way
/// open, and up for good.
/// </summary>
/// <remarks>Beside each step the two releases lead each other: what one writes, the other must be able to read.</remarks>
internal sealed class Upgrade
{
    /// <summary>Release 0.4.0: format 7, level 4.</summary>
    public const string PreviousRelease = "a3b0a7f";
    private const string KeepsTheWayBack = "failover.upgrade=manual";

    /// <summary>How many rounds through all kinds of writes each pair of releases must get through.</summary>
    private const int Writes = 100;

    /// <summary>A switchover takes some 10 ms, and a node that starts takes its processor time from it. Whatever waits for longer waits for a node.</summary>
    private static readonly TimeSpan Standstill = TimeSpan.FromSeconds(2);

    private readonly LocalFormation _formation;
    private readonly RedisLoad _redis;
    private readonly SessionLoad _http;
    private readonly LockLoad _locks;
    private readonly string[] _settings;
    private readonly List<TimeSpan> _replacements = [];
    private readonly List<TimeSpan> _switchovers = [];

    private Upgrade(LocalFormation formation, RedisLoad redis, SessionLoad http, LockLoad locks, string[] settings) =>
        (_formation, _redis, _http, _locks, _settings) = (formation, redis, http, locks, settings);

    public static async Task<Row> Run(Order order)
    {
        var options = order.Options.ToList();
        var from = await Release.Build(Release.TakeCommit(options, "--from") ?? PreviousRelease);
        var to = Release.TakeCommit(options, "--to") is { } commit
            ? await Release.Build(commit)
            : CommandLine.Executable;
        using var tls = options.Remove("--tls") ? new FormationTls() : null;
        return await Stage.On(from, [.. options, .. tls?.UpOptions ?? []], formation =>
            Run(order, formation, from, to)
        );
    }

    private static async Task<Row> Run(Order order, LocalFormation formation, string from, string to)
    {
        await formation.Until(Stage.Entry(formation), c => c.Serves(), "a primary", Stage.Timeout);
        await using var redis = new RedisLoad([.. formation.Nodes.Select(node => node.Redis)], order.Writers);
        await using var http = new SessionLoad(Stage.Endpoints(formation), 1);
        await using var locks = new LockLoad(Stage.Endpoints(formation));
        var upgrade = new Upgrade(formation, redis, http, locks, [.. formation.Settings]);
        var before = (await upgrade.Whole(Stage.Entry(formation))).Level();
        for (var round = 0; round < order.Rounds; round++)
        {
            await upgrade.ReplaceAll(to, KeepsTheWayBack);
            await upgrade.ReplaceAll(from);
        }

        await upgrade.ReplaceAll(to);
        await upgrade.Finish(before);
        return await upgrade.Check(order);
    }

    private async Task ReplaceAll(string command, params string[] settings)
    {
        _formation.Command = command;
        _formation.Configure([.. _settings, .. settings]);
        foreach (var node in _formation.Nodes)
        {
            var start = Stopwatch.GetTimestamp();
            await _formation.StopNode(node.Name);
            await _formation.StartNode(node.Name);
            await Whole(node.Name);
            await Write();
            _replacements.Add(_redis.MaxPause(start));
            if (node.Roles.Contains("data"))
                foreach (var _ in Stage.DataNodes(_formation))
                    await SwitchOver(node.Name);
        }
    }

    /// <summary>What the newer release adds is used as soon as all nodes run it, and clients notice nothing of that either.</summary>
    private async Task Finish(int? levelBefore)
    {
        var entry = Stage.Entry(_formation);
        if (_formation.Command == CommandLine.Executable)
            await _formation.Until(
                entry,
                c => c.Level() == ProtocolLevel.Newest.Value,
                "the newest protocol level",
                Stage.Timeout
            );
        else if (levelBefore is null && (await Whole(entry)).Level() is not null)
            await _formation.Until(entry, c => c.Level() > 0, "a higher protocol level", Stage.Timeout);
        await SwitchOver(entry);
    }

    private async Task SwitchOver(string entry)
    {
        var before = await Whole(entry);
        var start = Stopwatch.GetTimestamp();
        (await _formation.Run("switchover")).Succeeded();
        await _formation.Until(entry, c => c.Epoch() > before.Epoch() && c.Serves(), "a successor", Stage.Timeout);
        await Write();
        _switchovers.Add(_redis.MaxPause(start));
    }

    private Task<JsonElement> Whole(string entry) =>
        _formation.Until(
            entry,
            c => c.AllAreMembers() && c.Serves() && Stage.DataNodes(_formation).All(c.InSync().Contains),
            "every node a member and every replica in sync",
            Stage.Timeout
        );

    /// <exception cref="TimeoutException">Writes have stopped.</exception>
    private async Task Write()
    {
        try
        {
            await Task.WhenAll(
                _redis.More(Writes, Stage.Timeout),
                _http.More(Writes, Stage.Timeout),
                _locks.More(Stage.Timeout)
            );
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException(
                $"writes stopped: {string.Join("; ", _redis.Failures.Concat(_locks.Failures).Distinct().DefaultIfEmpty("no answer"))}"
            );
        }
    }

    private async Task<Row> Check(Order order)
    {
        await _redis.Stop();
        await _http.Stop();
        await _locks.Stop();
        var copies = await Stage.Copies(_formation);
        var lost = copies.SelectMany(_redis.MissingFrom).Distinct().ToArray();
        string[] broken =
        [
            .. lost,
            .. _locks.Failures,
            .. _redis.Failures.Select(failure => $"a command failed: {failure}"),
            .. await _http.WhatIsBroken(_formation.Node(Stage.Entry(_formation)).Http),
            .. copies.Distinct().Count() == 1 ? [] : new[] { "the replicas differ" },
            .. _replacements
                .Concat(_switchovers)
                .Where(pause => pause > Standstill)
                .Select(pause => $"no write was acknowledged for {Row.Ms(pause)}"),
        ];
        return new Row(
            "upgrade",
            [
                ("there and back", Row.Number(order.Rounds)),
                ("nodes replaced", Row.Number(_replacements.Count)),
                ("pause p50", Row.Ms(_replacements, 0.5)),
                ("max", Row.Ms(_replacements, 1)),
                ("switchovers", Row.Number(_switchovers.Count)),
                ("pause p50", Row.Ms(_switchovers, 0.5)),
                ("max", Row.Ms(_switchovers, 1)),
                ("acked", Row.Number(_redis.Acknowledged + _http.Acknowledged)),
                ("locks", Row.Number(_locks.Increments)),
                ("lost", Row.Number(lost.Length)),
                ("sent again", Row.Number(_redis.Repeated + _http.Retries)),
                ("failed", Row.Number(_redis.Failures.Count + _http.Unanswered + _locks.Failures.Count)),
            ],
            broken
        );
    }
}
