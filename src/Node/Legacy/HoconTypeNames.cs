using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

// The reference.conf of earlier releases names these types, and users may have copied it.
namespace Failover.Node.Threads;

internal sealed class TimerThread(Config config, ILoggingAdapter log) : Transport.Loop.TimerThread(config, log);

internal sealed class LoopTransport(ActorSystem system, Config config) : Transport.Peers.LoopTransport(system, config);

internal sealed class LoopDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
    : Transport.Loop.LoopDispatcherConfigurator(config, prerequisites);
