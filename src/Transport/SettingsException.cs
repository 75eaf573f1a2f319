// Released in Failover.Node, which forwards the type here.
namespace Failover.Node.Configuration;

/// <summary>A setting that is missing, malformed or out of bounds. Its message is one line for the operator.</summary>
public sealed class SettingsException(string message) : Exception(message);
