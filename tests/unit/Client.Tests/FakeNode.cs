using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Failover.Client.Tests;

/// <summary>A node that answers over HTTP what the test tells it to, and remembers what it was asked.</summary>
internal sealed class FakeNode : IAsyncDisposable
{
    private readonly WebApplication _web;
    private readonly ConcurrentQueue<FakeRequest> _requests = new();

    private FakeNode(Func<HttpContext, FakeRequest, Task<FakeAnswer>> answer)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _web = builder.Build();
        _web.Run(async context =>
        {
            context.Response.Headers["Failover-Position"] = Position;
            if (context.Request.Path == "/events")
                context.Response.ContentType = "text/event-stream";
            if (context.Request.Path == "/liveness" && !context.Request.Headers.ContainsKey("Failover-Formation"))
                return;
            using var reader = new StreamReader(context.Request.Body);
            var target = context.Features.Get<IHttpRequestFeature>()!.RawTarget;
            var headers = context.Request.Headers.ToDictionary(each => each.Key, each => each.Value.ToString());
            var request = new FakeRequest(context.Request.Method, target, await reader.ReadToEndAsync(), headers);
            _requests.Enqueue(request);
            var reply = await answer(context, request);
            context.Response.StatusCode = reply.Status;
            if (reply.Body is { } body)
                await context.Response.WriteAsync(body);
        });
    }

    /// <summary>Where this node says the log is. Being asked for only that is not counted.</summary>
    public string? Position { get; set; } = "3:41";

    public Uri Endpoint => new(_web.Urls.Single());

    public IReadOnlyList<FakeRequest> Requests => [.. _requests];

    public FakeRequest TheRequest => Assert.Single(_requests);

    public static Task<FakeNode> StartAsync(Func<FakeRequest, FakeAnswer> answer) =>
        StartAsync((_, request) => Task.FromResult(answer(request)));

    public static Task<FakeNode> StartAsync(FakeAnswer answer) => StartAsync(_ => answer);

    public static async Task<FakeNode> StartAsync(Func<HttpContext, FakeRequest, Task<FakeAnswer>> answer)
    {
        var node = new FakeNode(answer);
        await node._web.StartAsync();
        return node;
    }

    /// <summary>An endpoint at which nobody listens: its node has just gone.</summary>
    public static async Task<Uri> GoneAsync()
    {
        await using var node = await StartAsync(new FakeAnswer(200));
        return node.Endpoint;
    }

    public ValueTask DisposeAsync() => _web.DisposeAsync();
}

internal sealed record FakeRequest(string Method, string Target, string Body, Dictionary<string, string> Headers)
{
    public string? this[string header] => Headers.GetValueOrDefault(header);
}

internal sealed record FakeAnswer(int Status, string? Body = null)
{
    public static implicit operator FakeAnswer(string json) => new(200, json);

    public static FakeAnswer Problem(int status, string detail, string reason) =>
        new(status, $$"""{"type":"about:blank","status":{{status}},"detail":"{{detail}}","reason":"{{reason}}"}""");
}
