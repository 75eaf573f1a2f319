using Akka.Actor.Setup;

namespace Failover.Transport.Peers;

/// <summary>Gives the transport, which Akka.NET creates, the formation's secrets, and says whether peers must prove one.</summary>
/// <remarks>Any thread may read. The caller serializes updates.</remarks>
internal sealed class PeerAuthentication : Setup
{
    private volatile Secrets _secrets = Secrets.None;
    private volatile bool _isRequired;

    /// <summary>Open connections must authenticate again.</summary>
    public event Action? Changed;

    public Secrets Secrets => _secrets;

    public bool IsRequired => _isRequired;

    /// <param name="isRequired">Ignored without a secret.</param>
    public void Update(Secrets secrets, bool isRequired)
    {
        isRequired &= !secrets.IsEmpty;
        if (secrets == _secrets && isRequired == _isRequired)
            return;
        (_secrets, _isRequired) = (secrets, isRequired);
        if (isRequired)
            Changed?.Invoke();
    }
}
