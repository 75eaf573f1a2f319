// Writes a key and takes a lease, kills the process args[0], and expects both to survive. The other arguments are the nodes.
using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using Akka.Coordination;
using Failover.Client;

var nodes = args[1..];
using var map = new FailoverClient(nodes);
using var system = ActorSystem.Create(
    "install",
    $$"""
    lease {
      lease-class = "Failover.AkkaLease.FailoverLease, Failover.AkkaLease"
      nodes = [{{string.Join(", ", nodes.Select(node => $"\"{node}\""))}}]
      lease-operation-timeout = 15 s
    }
    """
);
var leases = LeaseProvider.Get(system);
var (owner, rival) = (leases.GetLease("job", "lease", "owner"), leases.GetLease("job", "lease", "rival"));

await map.PutAsync("color", "green");
Expect(await owner.Acquire(), "the owner gets the lease");

using (var primary = Process.GetProcessById(int.Parse(args[0], CultureInfo.InvariantCulture)))
    primary.Kill();

Expect(await map.GetAsync<string>("color") is { Value: "green" }, "the key survives");
Expect(!await rival.Acquire(), "the lease survives");
Expect(await owner.Release() && await rival.Acquire(), "the lease passes on");

static void Expect(bool holds, string what) =>
    Console.WriteLine(holds ? $"ok: {what}" : throw new InvalidOperationException($"failed: {what}"));
