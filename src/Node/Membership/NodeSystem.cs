using Akka.Actor;

namespace Failover.Node.Membership;

/// <summary>The node's actor system. The container's <see cref="ActorSystem"/> may be the application's own.</summary>
internal sealed record NodeSystem(ActorSystem Actors);
