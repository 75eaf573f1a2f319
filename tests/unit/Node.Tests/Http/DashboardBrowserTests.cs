using System.Collections.Concurrent;
using System.Text.Json;
using Failover.Node.Tests.Configuration;
using PuppeteerSharp;

namespace Failover.Node.Tests.Http;

/// <summary>The dashboard in headless Chromium, under a path prefix and with tokens. Needs <c>chromium</c> on the PATH.</summary>
[Trait("Tier", "Slow")]
public sealed class DashboardBrowserTests : HttpTests, IDisposable
{
    private const string HtmlKey = "<img class=injected src=k>/?#%";
    private const string HtmlValue = "<b class=injected>bold</b><script>document.body.className = 'injected'</script>";

    private readonly SavedTokens _tokens;

    public DashboardBrowserTests()
        : this(new SavedTokens()) { }

    private DashboardBrowserTests(SavedTokens tokens)
        : base($"failover.http.token-file={tokens.Path}") => _tokens = tokens;

    private protected override string Below => "/failover";

    public void Dispose() => _tokens.Dispose();

    [Fact]
    public async Task It_marks_the_primary_offers_only_applicable_actions_and_shows_HTML_as_text()
    {
        Service.Current = Service.Current with { Level = Core.Membership.ProtocolLevel.Newest.Value };
        Service.Put(HtmlKey, JsonSerializer.Serialize(HtmlValue));
        Service.Put("..", "9007199254740993");
        for (var i = 10; i < 35; i++)
            Service.Put($"user:{i}", "{}");
        await using var browser = await Launch();
        var page = await browser.NewPageAsync();
        var errors = new ConcurrentQueue<string>();
        page.PageError += (_, error) => errors.Enqueue(error.Message);
        await page.GoToAsync($"{App.Urls.Single()}{Below}/");

        await SignIn(page, SavedTokens.Admin);
        await Expect(page, ".primary h3 > *, #node-app1.primary > p", "Primary", "Serving in epoch 3");
        await Expect(page, "#version, #identity b", "0.1.0", "6f1c2a0e", "app1", "admin");
        await Expect(page, "#actions button", "Switch over", "Pause failover");
        await Expect(page, "#node-app1 button", "Start maintenance", "Remove from voters", "Shut down");
        await Expect(page, "#node-app2 button", "Make primary", "Start maintenance", "Remove from voters", "Shut down");

        await Task.WhenAll(page.WaitForNavigationAsync(), page.ClickAsync("#sign-out"));
        await SignIn(page, SavedTokens.Read);
        await Expect(page, "#actions", "Actions require an admin token. This token has the read role.");
        await Expect(page, "#actions button, #nodes button");

        await page.ClickAsync("nav a[href='#keys']");
        await Expect(page, "#key-status", "Keys 1–20 of 27");
        await page.ClickAsync("#key-list li:nth-child(1) button");
        await Expect(page, "#entry h2, #value", "..", "9007199254740993");
        await page.ClickAsync("#key-list li:nth-child(2) button");
        await Expect(page, "#key-list [aria-current=true], #entry h2, #value", HtmlKey, HtmlKey, HtmlValue);
        await Expect(page, ".injected");
        await page.ClickAsync("#next");
        await Expect(page, "#key-status", "Keys 21–27 of 27");
        await page.TypeAsync("#prefix", "<i class=injected>\n");
        await Expect(page, "#key-status", "No keys start with \"<i class=injected>\".");
        Assert.Empty(errors);
    }

    private static Task<IBrowser> Launch()
    {
        var chromium = (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(directory => Path.Combine(directory, "chromium"))
            .FirstOrDefault(File.Exists);
        Assert.True(chromium is not null, "chromium is not on the PATH; see tests/debian-packages.txt");
        // Chromium does not start as root with its sandbox.
        string[] sandbox = Environment.IsPrivilegedProcess ? ["--no-sandbox"] : [];
        return Puppeteer.LaunchAsync(
            new LaunchOptions
            {
                ExecutablePath = chromium,
                Args = ["--disable-gpu", "--disable-quic", "--disable-component-update", .. sandbox],
            }
        );
    }

    private static async Task SignIn(IPage page, string token)
    {
        await Expect(page, "dialog[open] h2", "Sign in");
        await page.TypeAsync("dialog input", $"{token}\n");
    }

    /// <summary>Waits until the elements that match the selector have exactly these texts.</summary>
    private static async Task Expect(IPage page, string selector, params string[] expected)
    {
        const string script = """
            async (selector, expected) => {
              const texts = () => [...document.querySelectorAll(selector)].map(element => element.textContent);
              const deadline = Date.now() + 20000;
              while (JSON.stringify(texts()) !== JSON.stringify(expected) && Date.now() < deadline)
                await new Promise(resolve => setTimeout(resolve, 20));
              return texts();
            }
            """;
        Assert.Equal(expected, await page.EvaluateFunctionAsync<string[]>(script, selector, expected));
    }
}
