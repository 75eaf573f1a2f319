using System.Security.Authentication;

namespace Failover.Client.Api;

internal static class RequestFailure
{
    /// <summary>Why an HTTP request got no response. A failed TLS handshake has its reason, such as a refused certificate, innermost.</summary>
    public static string Reason(Exception failed) =>
        failed.InnerException is AuthenticationException handshake
            ? handshake.GetBaseException().Message
            : (failed.InnerException ?? failed).Message;
}
