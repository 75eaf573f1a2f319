using System.Text.Json;
using System.Text.Json.Serialization;
using Failover.Node.Sites;
using Microsoft.AspNetCore.Mvc;

namespace Failover.Node.Http;

/// <summary>
/// The types that ASP.NET Core looks up beside the <see cref="Documents"/>, because the node program has no reflection: those of a
/// <see cref="Problem"/> and its members, and the bodies and parameters that OpenAPI describes.
/// </summary>
[JsonSerializable(typeof(ProblemDetails))]
[JsonSerializable(typeof(string[]))]
[JsonSerializable(typeof(Dictionary<string, JsonElement>))]
[JsonSerializable(typeof(NewValue))]
[JsonSerializable(typeof(NewTransaction))]
[JsonSerializable(typeof(bool?))]
[JsonSerializable(typeof(double?))]
[JsonSerializable(typeof(int?))]
[JsonSerializable(typeof(long?))]
[JsonSerializable(typeof(uint?))]
[JsonSerializable(typeof(ulong?))]
internal sealed partial class JsonMetadata : JsonSerializerContext
{
    /// <summary>Its own types come last, so that an application's own resolver goes on handling the types that it shares with us.</summary>
    public static void AddTo(IServiceCollection services) =>
        services.ConfigureHttpJsonOptions(json =>
        {
            var resolvers = json.SerializerOptions.TypeInfoResolverChain;
            resolvers.Insert(0, Documents.Default);
            resolvers.Add(SiteDocuments.Default);
            resolvers.Add(Default);
        });
}
