using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using static PeerPigeon.Hub.Cluster.Tests.TestServers;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>A process checks its certificate when it starts, and reloads its files while it runs.</summary>
public sealed class CertificateTests : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    private readonly TestAuthority _authority = new("CN=old authority"), _next = new("CN=new authority");

    public void Dispose()
    {
        _authority.Dispose();
        _next.Dispose();
    }

    [Fact]
    public void Certificate_that_other_processes_would_reject_is_refused_at_startup()
    {
        (X509Certificate2 Certificate, string Problem)[] cases =
        [
            (_authority.Sign("process", until: Now.AddHours(-1)), "expired at"),
            (_authority.Sign("process", from: Now.AddDays(1)), "is not valid before"),
            (_next.Sign("process"), "was signed by CN=new authority, which is not a trusted authority"),
        ];
        foreach ((X509Certificate2 certificate, string problem) in cases)
        {
            using CertificateFolder files = new(certificate, _authority);
            AssertRefused(files.Secure(At(4053)), $"'{files.CertificateFile}' (CN=process) {problem}");
            AssertRefused(At(4053) with { Certificate = certificate, Authority = _authority.Certificate }, problem);
        }
    }

    [Fact]
    public void Incomplete_options_and_unusable_files_are_named()
    {
        using CertificateFolder files = new(_authority.Sign("process"), _authority);
        HubClusterOptions options = files.Secure(At(4053));
        AssertRefused(options with { AuthorityFile = null }, "CertificateFile and AuthorityFile");
        AssertRefused(_authority.Secure(options), "CertificateFile and AuthorityFile");
        AssertRefused(options with { CertificateFile = files.AuthorityFile }, "give a PEM file with a certificate and its key");
        AssertRefused(options with { AuthorityFile = $"{files.AuthorityFile}.missing" }, "ca.pem.missing' cannot be used");
        CertificateFolder.Replace(files.AuthorityFile, "");
        AssertRefused(options, "give a PEM file with one or more certificates");
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public void Every_authority_in_the_file_is_trusted_and_one_may_be_in_DER()
    {
        using TestAuthority stranger = new();
        using CertificateFolder folder = new(_next.Sign("process"), _authority, _next);
        CertificateFiles files = new(folder.CertificateFile, folder.AuthorityFile, Now);
        Assert.Null(files.Current.FindProblem(_authority.Sign("old"), Now));
        Assert.Null(files.Current.FindProblem(_next.Sign("new"), Now));
        Assert.NotNull(files.Current.FindProblem(stranger.Sign("stranger"), Now));

        File.WriteAllBytes(folder.AuthorityFile, _next.Certificate.RawData);
        Assert.True(files.Reload(Now));
        Assert.NotNull(files.Current.FindProblem(_authority.Sign("old"), Now));
    }

    [Fact]
    public void Invalid_renewed_certificate_is_not_loaded_and_expiry_is_detected_without_a_file_change()
    {
        using CertificateFolder folder = new(_authority.Sign("process", until: Now.AddDays(1)), _authority);
        CertificateFiles files = new(folder.CertificateFile, folder.AuthorityFile, Now);
        Assert.False(files.Reload(Now));
        Assert.Contains("expired at", Assert.Throws<ConfigurationException>(() => files.Reload(Now.AddDays(2))).Message, StringComparison.Ordinal);

        folder.WriteCertificate(_next.Sign("renewed"));
        Assert.Throws<ConfigurationException>(() => files.Reload(Now));
        Assert.Equal("CN=process", files.Current.Own.Subject);

        folder.WriteAuthorities(_authority, _next);
        Assert.True(files.Reload(Now));
        Assert.Equal("CN=renewed", files.Current.Own.Subject);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task A_running_process_changes_its_certificate_and_its_authority()
    {
        int[] ports = FreePorts(2);
        using CertificateFolder files = new(_authority.Sign("process"), _authority);
        await using HubServer running = await StartAsync(files.Secure(At(ports[0])));

        Task<string> warned = NextLogAsync(running.System, "keeps its current certificate");
        files.WriteCertificate(_next.Sign("renewed"));
        Assert.Contains("not a trusted authority", await warned, StringComparison.Ordinal);
        Task reloaded = NextLogAsync(running.System, "CN=renewed, valid until");
        files.WriteAuthorities(_next);
        await reloaded;

        // The joiner knows only the new authority, so both of the running process's files must be in use.
        await using HubServer joiner = await StartAsync(_next.Secure(At(ports[1], ports[0])));
        await UntilMembersAsync(joiner, 2);
        Assert.True(joiner.Gate.IsInCluster);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task A_certificate_for_server_authentication_only_still_forms_a_hub()
    {
        int[] ports = FreePorts(2);
        using CertificateFolder files = new(_authority.Sign("process", isForClients: false), _authority);
        await using HubServer first = await StartAsync(files.Secure(At(ports[0])));
        await using HubServer second = await StartAsync(files.Secure(At(ports[1], ports[0])));
        await UntilMembersAsync(second, 2);
        Assert.True(second.Gate.IsInCluster);
    }

    private static void AssertRefused(HubClusterOptions options, string expected) => Assert.Contains(
        expected, Assert.Throws<ConfigurationException>(() => new HubServerOptions().WithCluster(options)).Message, StringComparison.Ordinal);
}
