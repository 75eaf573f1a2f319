using System.Diagnostics;
using Akka.Actor;
using Akka.Hosting;

namespace Shop;

internal sealed record Order(long Number);

internal sealed record Confirmation(long Number, int Process);

internal sealed class Stock : ReceiveActor
{
    public Stock() => Receive<Order>(order => Sender.Tell(new Confirmation(order.Number, Environment.ProcessId)));
}

internal sealed class Payments : ReceiveActor
{
    public Payments() => Receive<Order>(order => Sender.Tell(new Confirmation(order.Number, Environment.ProcessId)));
}

/// <summary>Sends an order every 10 ms, and prints the pause between confirmations whenever the actor has moved.</summary>
internal sealed class Customer<TActor> : ReceiveActor, IWithTimers
{
    private long _orders;
    private int _process;
    private long _confirmedAt = Stopwatch.GetTimestamp();

    public Customer(IRequiredActor<TActor> actor)
    {
        Receive<string>(_ => actor.ActorRef.Tell(new Order(++_orders)));
        Receive<Confirmation>(confirmation =>
        {
            var pause = Stopwatch.GetElapsedTime(_confirmedAt).TotalMilliseconds;
            if (confirmation.Process != _process)
                Console.WriteLine($"{typeof(TActor).Name} is in process {confirmation.Process} after {pause:0} ms");
            (_process, _confirmedAt) = (confirmation.Process, Stopwatch.GetTimestamp());
        });
    }

    /// <summary>Set by Akka.NET.</summary>
    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer("order", "order", TimeSpan.FromMilliseconds(10));
}
