using Failover.Node.Configuration;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Hosting;

public sealed class CertificateFileTests : IDisposable
{
    private readonly TestCertificates _authority = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly FakeLogger _log = new();
    private readonly string _path;

    public CertificateFileTests() => _path = Path.Combine(_authority.Folder, "node.pem");

    public void Dispose() => _authority.Dispose();

    [Fact]
    public void A_renewed_file_counts_for_the_next_connection()
    {
        _authority.Pem(_path, "first.example");
        var file = Open();
        _authority.Pem(_path, "second.example");
        Assert.Equal("CN=first.example", Shown(file));

        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal("CN=second.example", Shown(file));
        Assert.Contains("loaded the renewed certificate", Assert.Single(Said()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("half a certificate")]
    [InlineData(null)]
    public void A_new_file_that_cannot_be_used_is_said_once_and_the_former_certificate_stays(string? content)
    {
        _authority.Pem(_path, "first.example");
        var file = Open();
        File.Delete(_path);
        if (content is not null)
            File.WriteAllText(_path, content);

        for (var i = 0; i < 3; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(10));
            Assert.Equal("CN=first.example", Shown(file));
        }

        Assert.Contains("The previous certificate remains in use", Assert.Single(Said()), StringComparison.Ordinal);
        _authority.Pem(_path, "second.example");
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal("CN=second.example", Shown(file));
    }

    [Fact]
    public void Of_a_folder_the_newest_certificate_counts()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_authority.Folder, "all")).FullName;
        _authority.Pem(Path.Combine(folder, "a.pem"), "first.example");
        var file = Open(folder);
        _authority.Pem(Path.Combine(folder, "b.pem"), "second.example", age: 1);

        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal("CN=second.example", Shown(file));
    }

    [Theory]
    [InlineData("")]
    [InlineData("tls.crt")]
    public void A_mounted_Kubernetes_Secret_is_loaded_and_renewed(string name)
    {
        var file = Open(Path.Combine(_authority.Secret("first.example"), name));
        Assert.Equal("CN=first.example", Shown(file));

        _authority.Secret("second.example");
        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal("CN=second.example", Shown(file));
    }

    [Fact]
    public void An_unusable_file_in_a_folder_is_named()
    {
        _authority.Pem(_path);

        var refused = Assert.Throws<SettingsException>(() => Open(_authority.Folder));

        Assert.Contains("cannot be used: ca.pem: ", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_file_the_setting_is_named()
    {
        var refused = Assert.Throws<SettingsException>(() => Open());

        Assert.StartsWith($"failover.http.certificate.path ({_path}) cannot be used: ", refused.Message);
    }

    private static string Shown(CertificateFile file) => file.Shown.TargetCertificate.Subject;

    private IEnumerable<string> Said() => _log.Collector.GetSnapshot().Select(r => r.Message);

    private CertificateFile Open(string? path = null) =>
        new(new CertificateSettings("failover.http.certificate.path", path ?? _path, "", ""), _time, _log);
}
