using System.Runtime.CompilerServices;
using Failover.Node;

// These types moved to other assemblies. Programs compiled against an earlier release look for them here.
[assembly: TypeForwardedTo(typeof(IReplicatedMap))]
[assembly: TypeForwardedTo(typeof(MapEntry<>))]
[assembly: TypeForwardedTo(typeof(MapException))]
[assembly: TypeForwardedTo(typeof(SettingsException))]
