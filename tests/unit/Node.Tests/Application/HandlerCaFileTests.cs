using System.Security.Cryptography.X509Certificates;
using Failover.Node.Application;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Application;

public sealed class HandlerCaFileTests : IDisposable
{
    private readonly TestCertificates _authority = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly FakeLogger _log = new();

    private string Certificate => Path.Combine(_authority.Folder, "node.pem");

    public void Dispose() => _authority.Dispose();

    [Fact]
    public void It_follows_a_renewal_keeps_the_inherited_CA_and_holds_no_key()
    {
        using var otherSite = new TestCertificates("the other site");
        var file = Open(_authority.Folder, otherSite.AuthorityFile);
        Assert.Equal(["CN=first", "CN=the other site"], Subjects(file.Refresh()));

        _authority.Pem(Certificate, "second");
        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(["CN=second", "CN=the other site"], Subjects(file.Refresh()));
        Assert.DoesNotContain("PRIVATE", File.ReadAllText(file.Refresh()!), StringComparison.Ordinal);
    }

    [Fact]
    public void An_environment_that_already_trusts_the_node_is_left_unchanged() =>
        Assert.Null(Open(_authority.Folder, _authority.AuthorityFile).Refresh());

    [Fact]
    public void A_failed_write_is_logged_and_retried()
    {
        var directory = Path.Combine(_authority.Folder, "data");
        var file = Open(directory, null);

        Assert.Null(file.Refresh());
        Assert.StartsWith("handler-ca.pem cannot be written", _log.LatestRecord.Message);

        Directory.CreateDirectory(directory);
        Assert.Equal(["CN=first"], Subjects(file.Refresh()));
    }

    private HandlerCaFile Open(string directory, string? inherited) =>
        new(new(new("path", _authority.Pem(Certificate, "first"), "", ""), _time, _log), directory, inherited, _log);

    private static IEnumerable<string> Subjects(string? file)
    {
        X509Certificate2Collection all = [];
        all.ImportFromPemFile(file!);
        return all.Select(each => each.Subject);
    }
}
