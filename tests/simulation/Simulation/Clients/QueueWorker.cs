using Failover.Core.Routing;
using Failover.Simulation.Execution;
using Failover.Simulation.Nodes;

namespace Failover.Simulation.Clients;

/// <summary>
/// Pushes jobs and takes them, through any node's router. Like a job framework, it retries at once after an error, and closes its
/// connection when a reply takes too long.
/// </summary>
internal sealed class QueueWorker(World world, SeededRandom random)
{
    private readonly TimeSpan _socketTimeout = TimeSpan.FromMilliseconds(random.Pick([50, 300, 5_000]));
    private readonly TimeSpan _requestTimeout = TimeSpan.FromMilliseconds(random.Pick([150, 600, 1_500]));

    public void Next()
    {
        if (world.IsHealed)
            return;
        if (world.Register.Newest is null)
        {
            world.After(TimeSpan.FromMilliseconds(100), Next);
            return;
        }

        var hasEnded = false;
        void End()
        {
            if (!hasEnded)
                world.After(TimeSpan.FromMilliseconds(random.Between(1, 80)), Next);
            hasEnded = true;
        }

        var request = new ClientRequest(default, Draw(), "", _requestTimeout, _ => world.Network.SendToClient(End));
        var (node, accepted) = (random.Pick(world.Machines), default(Process));
        world.Network.SendFromClient(node, process => (accepted = process).Tell(new RouterInput.Submitted(request)));
        world.After(_socketTimeout, () =>
        {
            if (!hasEnded)
                world.Network.SendFromClient(node, process =>
                    Disconnect(request, process == accepted ? process : null)
                );
            End();
        });
    }

    public static void Disconnect(ClientRequest request, Process? at)
    {
        request.IsDisconnected = true;
        at?.Tell(new RouterInput.ClientDisconnected(request));
    }

    private Core.Store.Command.Execute Draw() =>
        random.Below(8) switch
        {
            < 2 => Script.Pipeline(new Script("push jobs;push jobs")),
            2 => Script.Pipeline(new Script("take jobs"), new Script("push jobs")),
            3 => Script.Pipeline(new Script("slow;take jobs")),
            _ => Script.Pipeline(new Script("take jobs")),
        };
}
