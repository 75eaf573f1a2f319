using Failover.Formation;

/// <summary>The runtime requires this name, without a namespace, of an assembly in <c>DOTNET_STARTUP_HOOKS</c>.</summary>
internal static class StartupHook
{
    public static void Initialize() => new Thread(PoolStarvation.Run) { IsBackground = true }.Start();
}
