namespace Failover.PostgresChaos;

/// <summary>Selects among the processes of a <see cref="Machine"/>.</summary>
[Flags]
internal enum Parts
{
    None = 0,
    Node = 1,
    Handlers = 2,
    WalReceiver = 4,
    RestOfServer = 8,
    Server = WalReceiver | RestOfServer,
    All = Node | Handlers | Server,
}
