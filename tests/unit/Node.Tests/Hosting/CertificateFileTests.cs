using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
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

    [Fact]
    public void A_renewal_that_is_not_valid_yet_is_adopted_when_it_is()
    {
        _authority.Pem(_path, "first.example");
        var file = Open();
        _authority.Pem(_path, "second.example", age: -1);

        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal("CN=first.example", Shown(file));
        Assert.Contains("it is valid from", file.Problem, StringComparison.Ordinal);

        _time.Advance(TimeSpan.FromDays(2));
        Assert.Equal(("CN=second.example", null), (Shown(file), file.Problem));
    }

    [Fact]
    public void The_expiry_of_the_CA_is_reported_but_not_that_of_another_trusted_one()
    {
        var now = _time.GetUtcNow();
        using var key = ECDsa.Create();
        using var other = new CertificateRequest("CN=other", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            now.AddYears(-1),
            now.AddDays(1)
        );
        var request = new CertificateRequest("CN=ours", key, HashAlgorithmName.SHA256);
        using var ca = request.CreateSelfSigned(now.AddYears(-1), now.AddDays(30));
        var signer = X509SignatureGenerator.CreateForECDsa(key);
        using var own = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256).Create(
            ca.SubjectName,
            signer,
            now.AddDays(-1),
            now.AddYears(1),
            [1]
        );
        File.WriteAllLines(
            _path,
            [.. new[] { own, ca, other }.Select(c => c.ExportCertificatePem()), key.ExportPkcs8PrivateKeyPem()]
        );
        var file = Open();
        Assert.Null(file.Problem);

        _time.Advance(TimeSpan.FromDays(20));
        Assert.Contains("the certificate of the CA 'ours' expires on", file.Problem, StringComparison.Ordinal);

        _time.Advance(TimeSpan.FromDays(20));
        Assert.Contains("the certificate of the CA 'ours' expired on", file.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void An_expired_renewal_is_refused()
    {
        var file = Open(_authority.Secret("first.example"));
        _authority.Secret("second.example", days: -1);

        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal("CN=first.example", Shown(file));
        Assert.Equal(file.Problem, Assert.Single(Said()));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void An_incomplete_ca_file_is_refused(int wholeCertificates)
    {
        var mount = _authority.Secret();
        var file = Open(mount);
        var (ca, authorities) = (File.ReadAllText(_authority.AuthorityFile), file.Current().Authorities);
        File.WriteAllText(Path.Combine(mount, "ca.crt"), (wholeCertificates > 0 ? ca + "\n" : "") + ca[..100]);

        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Contains("ca.crt is incomplete", file.Problem, StringComparison.Ordinal);
        Assert.Same(authorities, file.Current().Authorities);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void An_incomplete_ca_file_at_start_raises_an_alarm_until_it_is_repaired(int wholeCertificates)
    {
        var (mount, ca) = (_authority.Secret(), File.ReadAllText(_authority.AuthorityFile));
        File.WriteAllText(Path.Combine(mount, "ca.crt"), (wholeCertificates > 0 ? ca + "\n" : "") + ca[..100]);

        var file = Open(mount);
        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Contains("ca.crt is incomplete", file.Problem, StringComparison.Ordinal);
        Assert.Equal(file.Problem, Assert.Single(Said()));

        File.WriteAllText(Path.Combine(mount, "ca.crt"), ca);
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.Null(file.Problem);
    }

    [Theory]
    [InlineData(365, 15, 17)]
    [InlineData(0, 26, 28)]
    public void Expiry_is_announced_once_and_reported_once(int age, int quietDay, int alarmDay)
    {
        var file = Open(_authority.Pem(_path, age: age));
        var start = _time.GetUtcNow();
        string? ProblemOn(int day)
        {
            _time.SetUtcNow(start.AddDays(day));
            return file.Problem;
        }

        Assert.Null(ProblemOn(quietDay));
        Assert.All([alarmDay, 29], day => Assert.Contains("expires on", ProblemOn(day), StringComparison.Ordinal));
        Assert.All([31, 32], day => Assert.Contains("expired on", ProblemOn(day), StringComparison.Ordinal));
        Assert.Equal(2, Said().Count());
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
