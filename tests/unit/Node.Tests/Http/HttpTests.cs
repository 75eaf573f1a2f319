using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Failover.Node.Http;
using Failover.Node.Tests.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Failover.Node.Tests.Http;

/// <summary>The whole HTTP interface on a free port, over a <see cref="FakeService"/>.</summary>
public abstract class HttpTests(params string[] settings) : IAsyncLifetime
{
    private readonly TemporaryDirectory _data = new();

    private protected FakeService Service { get; init; } = new();

    private protected WebApplication App { get; private set; } = null!;

    private protected HttpClient Client { get; } = new() { Timeout = TimeSpan.FromSeconds(20) };

    private protected FakeLogCollector Log => App.Services.GetFakeLogCollector();

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory }
        );
        builder.Logging.ClearProviders().AddFakeLogging().SetMinimumLevel(LogLevel.Error);
        builder.WebHost.ConfigureKestrel(Listen);
        builder
            .Services.AddSingleton(SettingsTests.Read([$"failover.data-dir={_data.Path}", .. settings]))
            .AddSingleton<INodeService>(Service)
            .AddHttpInterface();
        Configure(builder.Services);
        App = builder.Build();
        MapNode(App);
        Map(App);
        await App.StartAsync();
        Client.BaseAddress = new Uri(App.Urls.Single());
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await App.DisposeAsync();
        _data.Dispose();
    }

    /// <summary>The path below which all of it lies.</summary>
    private protected virtual string Below => "";

    /// <summary>As the node's own listener.</summary>
    private protected virtual void Listen(KestrelServerOptions server) =>
        server.Listen(IPAddress.Loopback, 0, own =>
            server.ApplicationServices.GetRequiredService<OwnListener>().Options = own
        );

    private protected virtual void MapNode(WebApplication app) => app.MapFailover(Below);

    /// <summary>The routes of the program around the node.</summary>
    private protected virtual void Map(WebApplication app) { }

    private protected virtual void Configure(IServiceCollection services) { }

    private protected static StringContent Json(string text) => new(text, Encoding.UTF8, "application/json");

    private protected Task<HttpResponseMessage> Send(
        HttpMethod method,
        string path,
        HttpContent? content = null,
        params (string Name, string Value)[] headers
    )
    {
        // As it stands: Uri would otherwise tidy up the escapes and dots that some stories are about.
        var uri = new Uri(
            App.Urls.Single() + path,
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
        );
        var request = new HttpRequestMessage(method, uri) { Content = content };
        foreach (var (name, value) in headers)
            Assert.True(request.Headers.TryAddWithoutValidation(name, value));
        return Client.SendAsync(request);
    }

    private protected Task<HttpResponseMessage> Get(string path, params (string, string)[] headers) =>
        Send(HttpMethod.Get, path, null, headers);

    private protected Task<HttpResponseMessage> Put(string path, string body, params (string, string)[] headers) =>
        Send(HttpMethod.Put, path, Json(body), headers);

    private protected async Task<int> Status(string path) => (int)(await Get(path)).StatusCode;

    private protected async Task<string> Body(string path)
    {
        var answer = await Get(path);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        return await answer.Content.ReadAsStringAsync();
    }

    private protected async Task<JsonElement> Document(string path) => JsonElement.Parse(await Body(path));

    /// <summary>Asserts that the answer is a problem document with this status and reason; returns it.</summary>
    private protected static async Task<JsonElement> IsProblem(HttpResponseMessage answer, int status, string reason)
    {
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(status == (int)answer.StatusCode, $"{(int)answer.StatusCode}: {text}");
        Assert.Equal(new MediaTypeHeaderValue("application/problem+json"), answer.Content.Headers.ContentType);
        var problem = JsonElement.Parse(text);
        Assert.Equal("about:blank", problem.GetProperty("type").GetString());
        Assert.NotEmpty(problem.GetProperty("title").GetString()!);
        Assert.Equal(status, problem.GetProperty("status").GetInt32());
        Assert.Equal(reason, problem.GetProperty("reason").GetString());
        Assert.NotEmpty(problem.GetProperty("detail").GetString()!);
        Assert.DoesNotContain("   at ", text, StringComparison.Ordinal);
        if (status == 503)
            Assert.NotNull(answer.Headers.RetryAfter);
        return problem;
    }

    private protected static string Detail(JsonElement problem) => problem.GetProperty("detail").GetString()!;
}
