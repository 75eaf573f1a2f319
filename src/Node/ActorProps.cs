using System.Diagnostics.CodeAnalysis;
using Akka.Actor;

namespace Failover.Node;

internal static class ActorProps
{
    /// <summary>Like <see cref="Props.Create{TActor}(object[])"/>, whose constructor a native build would trim.</summary>
    public static Props Of<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TActor>(
        params object[] arguments
    )
        where TActor : ActorBase => Props.Create<TActor>(arguments);
}
