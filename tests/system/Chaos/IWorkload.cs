using System.Text.Json;

namespace Failover.Chaos;

/// <summary>Clients that run on keys of their own from before a fault until the formation has recovered.</summary>
internal interface IWorkload : IAsyncDisposable
{
    int Acknowledged { get; }

    /// <summary>Waits for further acknowledged operations.</summary>
    /// <exception cref="OperationCanceledException">There were too few within <see cref="Incident.Timeout"/>.</exception>
    Task Progress();

    /// <summary>Lets every client finish its current request.</summary>
    Task Stop();

    /// <summary>After <see cref="Stop"/>: checks what the clients were told.</summary>
    Task Check(Incident incident, Findings findings);

    /// <summary>Describes each acknowledged write that a replica lacks. Called again after later faults, and after disposal.</summary>
    IEnumerable<string> MissingFrom(IReadOnlyDictionary<string, JsonElement> replica) => [];
}
