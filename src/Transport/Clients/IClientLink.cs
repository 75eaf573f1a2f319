namespace Failover.Transport.Clients;

/// <summary>A client's connection, as its protocol uses it. Call it on the event loop.</summary>
internal interface IClientLink
{
    /// <summary>While false, the client's bytes stay in the kernel.</summary>
    bool IsReading { set; }

    /// <summary>Whether the client's end of input is waiting to be read. It may cost a system call, and may miss one.</summary>
    bool IsEnding => false;

    /// <summary>How long ago the last request arrived; null unless the client is known to have closed its side. It costs a system call.</summary>
    TimeSpan? AgeOfEndedInput => null;

    /// <summary>Starts the calls to the protocol, from any thread.</summary>
    /// <returns>Completes when the link is closed.</returns>
    Task Run(IClientProtocol protocol);

    /// <returns>The bytes accepted. If that is not all, <see cref="IClientProtocol.Writable"/> follows.</returns>
    int Send(ReadOnlySpan<byte> bytes);

    void Close();
}

/// <summary>The server's side of one connection. All calls arrive on the event loop.</summary>
internal interface IClientProtocol
{
    /// <param name="bytes">Valid during the call. Empty when the client has finished sending.</param>
    void Received(ReadOnlySpan<byte> bytes);

    void Writable();

    /// <summary>Nothing more can be sent or received. The protocol must close the link.</summary>
    void Broken();
}
