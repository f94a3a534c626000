using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using Akka.Discovery;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>How lookups interpret the responses of DNS and Kubernetes.</summary>
public sealed class LookupTests
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Pods_are_listed_before_they_are_ready_and_not_after_they_terminate()
    {
        await using FakeKubernetes api = await FakeKubernetes.StartAsync();
        api.Pods.Add(FakeKubernetes.Pod("192.0.2.1"));
        api.Pods.Add(FakeKubernetes.Pod("192.0.2.2", "Pending"));
        api.Pods.Add(FakeKubernetes.Pod("192.0.2.3", "Succeeded"));
        api.Pods.Add(FakeKubernetes.Pod("192.0.2.4", "Failed"));
        api.Pods.Add(FakeKubernetes.Pod(ip: null, "Pending"));
        Assert.Equal(["192.0.2.1", "192.0.2.2"], await FindAsync(api, "app=pigeon-hub"));
        Assert.Empty(await FindAsync(api, "app=other"));
    }

    [Fact]
    public async Task Failed_lookup_reports_a_remedy()
    {
        await using FakeKubernetes api = await FakeKubernetes.StartAsync();
        api.Metadata["continue"] = "more";
        Assert.Contains("choose labels that only the hub's pods have", await RefusalAsync(api), StringComparison.Ordinal);
        api.AllowsLists = false;
        Assert.Contains("permission to list pods in namespace 'mesh'", await RefusalAsync(api), StringComparison.Ordinal);
    }

    [Fact]
    public void Token_is_never_sent_unencrypted_to_another_machine()
    {
        var refused = Assert.Throws<ConfigurationException>(static () => new KubernetesDiscovery(new("http://192.0.2.1"), ""));
        Assert.Contains("use https", refused.Message, StringComparison.Ordinal);
        Assert.Throws<ConfigurationException>(static () => new KubernetesDiscovery(new("http://localhost.example"), ""));
    }

    [Fact]
    public void Api_address_is_read_from_the_pod_environment()
    {
        Dictionary<string, string> pod = new() { ["KUBERNETES_SERVICE_HOST"] = "192.0.2.1", ["KUBERNETES_SERVICE_PORT"] = "6443" };
        Assert.Equal(new Uri("https://192.0.2.1:6443"), KubernetesAccess.OfPod(pod.GetValueOrDefault).Server);
        pod["KUBERNETES_SERVICE_HOST"] = "2001:db8::1";
        Assert.Equal(new Uri("https://[2001:db8::1]:6443"), KubernetesAccess.OfPod(pod.GetValueOrDefault).Server);
        pod.Clear();
        var refused = Assert.Throws<ConfigurationException>(() => KubernetesAccess.OfPod(pod.GetValueOrDefault));
        Assert.Contains("not in a Kubernetes pod", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("192.0.2.2", "akka.tcp://pigeon-hub@192.0.2.1:4053 akka.tcp://pigeon-hub@192.0.2.2:4053")]
    [InlineData("[2001:db8::2]", "akka.tcp://pigeon-hub@[2001:db8::1]:4053")]
    public async Task Each_resolved_address_of_the_local_family_is_returned_with_the_local_port(string own, string found)
    {
        FakeDns dns = new(IPAddress.Parse("192.0.2.1"), IPAddress.Parse("2001:db8::1"), IPAddress.Parse("192.0.2.2"));
        ProcessFinder finder = new(new DnsDiscovery(dns), "hubs.example", new("akka.tcp", "pigeon-hub", own, 4053));
        Assert.Equal(found, string.Join(' ', await finder.FindAsync()));
    }

    [Fact]
    public async Task Unresolvable_name_yields_no_addresses()
    {
        Assert.Empty((await new DnsDiscovery(new NoDns(SocketError.HostNotFound)).Lookup("hubs.example", LookupTimeout)).Addresses);
        await Assert.ThrowsAsync<SocketException>(static () => new DnsDiscovery(new NoDns(SocketError.TryAgain)).Lookup("hubs.example", LookupTimeout));
    }

    private static async Task<IEnumerable<string>> FindAsync(FakeKubernetes api, string selector)
    {
        ServiceDiscovery.Resolved found = await new KubernetesDiscovery(api.Server, api.Account).Lookup(selector, LookupTimeout);
        return found.Addresses.Select(static pod => pod.Host).Order(StringComparer.Ordinal);
    }

    private static async Task<string> RefusalAsync(FakeKubernetes api) =>
        (await Assert.ThrowsAnyAsync<Exception>(() => FindAsync(api, "app=pigeon-hub"))).Message;

    private sealed class NoDns(SocketError error) : IDnsResolver
    {
        public Task<IPAddress[]> ResolveAsync(string name, CancellationToken stop) =>
            Task.FromException<IPAddress[]>(new SocketException((int)error));
    }
}
