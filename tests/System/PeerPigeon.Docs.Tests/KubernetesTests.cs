using System.Security.Cryptography.X509Certificates;
using k8s;
using k8s.Models;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Hub;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hub;
using PeerPigeon.Hub.Cluster;

namespace PeerPigeon.Docs.Tests;

/// <summary>The manifests in docs/samples/kubernetes are valid, and consistent with each other and with the program.</summary>
public sealed class KubernetesTests : IDisposable
{
    private const string Folder = "docs/samples/kubernetes";
    private readonly List<object> _objects = KubernetesYaml.LoadAllFromString(File.ReadAllText(Repository.PathOf($"{Folder}/hub.yaml")), strict: true);
    private readonly string _secret = Directory.CreateTempSubdirectory("pigeon-secret-").FullName;

    private V1Deployment Deployment => _objects.OfType<V1Deployment>().Single();

    private V1Container Container => Deployment.Spec.Template.Spec.Containers.Single();

    public void Dispose() => Directory.Delete(_secret, recursive: true);

    [Fact]
    public void Container_arguments_parse_and_match_the_ports_and_service_name()
    {
        HubArguments hub = ReadArguments();
        V1Service clients = Service(headless: false), processes = Service(headless: true);

        Assert.Equal(Port("http"), new Uri(hub.Listen.Single()).Port);
        Assert.Equal("http", clients.Spec.Ports.Single().TargetPort.Value);
        Assert.Equal($"192.0.2.7:{Port("cluster")}", hub.Cluster!.Address);
        Assert.Equal("cluster", processes.Spec.Ports.Single().TargetPort.Value);
        Assert.IsType<DnsDiscovery>(hub.Cluster.Discovery);
        Assert.Equal(processes.Metadata.Name, hub.Cluster.Service);
        Assert.True(processes.Spec.PublishNotReadyAddresses, "processes would have to be ready before they find each other");
        Assert.Equal(Path.Combine(_secret, "tls-combined.pem"), Path.GetFullPath(hub.Cluster.CertificateFile!));
        Assert.Null(Container.VolumeMounts.Single().SubPath);      // Kubernetes would not update the files when the certificate is renewed
    }

    [Fact]
    public void Quorum_is_a_majority_and_tolerates_one_unavailable_pod()
    {
        int quorum = ReadArguments().Cluster!.Quorum, replicas = Deployment.Spec.Replicas!.Value;
        Assert.InRange(quorum, (replicas / 2) + 1, replicas - 1);
        Assert.Equal("1", _objects.OfType<V1PodDisruptionBudget>().Single().Spec.MaxUnavailable.Value);
    }

    [Fact]
    public void Terminating_pod_serves_until_the_service_drops_it_and_still_has_time_to_leave()
    {
        long pause = Container.Lifecycle.PreStop.Sleep.Seconds;
        Assert.InRange(pause, 5, Deployment.Spec.Template.Spec.TerminationGracePeriodSeconds!.Value - 30);
    }

    [Fact]
    public void All_selectors_match_the_pod_labels()
    {
        IDictionary<string, string> labels = Deployment.Spec.Template.Metadata.Labels;
        Assert.All(
            [
                Deployment.Spec.Selector.MatchLabels, _objects.OfType<V1PodDisruptionBudget>().Single().Spec.Selector.MatchLabels,
                .. _objects.OfType<V1Service>().Select(static service => service.Spec.Selector)
            ],
            selector => Assert.Equal(labels, selector));
    }

    [Fact]
    public async Task Hub_serves_the_probe_paths()
    {
        await using HubServer hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
        using HttpClient http = new() { BaseAddress = new(hub.Urls[0]) };
        (V1Probe, string)[] probes = [(Container.StartupProbe, "live"), (Container.LivenessProbe, "live"), (Container.ReadinessProbe, "ready")];
        foreach ((V1Probe probe, string status) in probes)
        {
            Assert.Equal("http", probe.HttpGet.Port.Value);
            Assert.Equal($$"""{"status":"{{status}}"}""", await http.GetStringAsync(new Uri(probe.HttpGet.Path, UriKind.Relative)));
        }
    }

    [Fact]
    public void Service_account_may_only_list_pods()
    {
        List<object> rights = KubernetesYaml.LoadAllFromString(File.ReadAllText(Repository.PathOf($"{Folder}/hub-api-rights.yaml")), strict: true);
        V1Role role = rights.OfType<V1Role>().Single();
        V1PolicyRule rule = role.Rules.Single();
        Assert.Equal(("", "pods", "list"), (rule.ApiGroups.Single(), rule.Resources.Single(), rule.Verbs.Single()));
        V1RoleBinding binding = rights.OfType<V1RoleBinding>().Single();
        Assert.Equal(role.Metadata.Name, binding.RoleRef.Name);
        Assert.Equal(rights.OfType<V1ServiceAccount>().Single().Metadata.Name, binding.Subjects.Single().Name);
    }

    private V1Service Service(bool headless) => _objects.OfType<V1Service>().Single(service => service.Spec.ClusterIP == "None" == headless);

    private int Port(string name) => Container.Ports.Single(port => port.Name == name).ContainerPort;

    private HubArguments ReadArguments()
    {
        using X509Certificate2 certificate = SelfSigned.Create();
        File.WriteAllText(
            Path.Combine(_secret, "tls-combined.pem"), certificate.GetRSAPrivateKey()!.ExportPkcs8PrivateKeyPem() + "\n" + certificate.ExportCertificatePem());
        File.WriteAllText(Path.Combine(_secret, "ca.crt"), certificate.ExportCertificatePem());
        CliEnvironment env = new() { In = Stream.Null, Out = TextWriter.Null, Error = TextWriter.Null };
        System.CommandLine.ParseResult parsed = PigeonProgram.Create(env).Parse([.. Container.Args.Select(argument => argument
            .Replace("$(POD_IP)", "192.0.2.7", StringComparison.Ordinal)
            .Replace(Container.VolumeMounts.Single().MountPath, _secret, StringComparison.Ordinal))]);
        Assert.Empty(parsed.Errors);
        return HubCommand.Read(parsed);
    }
}
