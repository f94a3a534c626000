using System.CommandLine;
using Akka.Configuration;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hub.Cluster;

namespace PeerPigeon.Cli.Hub;

/// <summary>Defines and parses the <c>--cluster</c> options of <c>pigeon hub</c>.</summary>
internal static class HubClusterArguments
{
    private static readonly Option<string?> Address = new("--cluster")
    {
        Description = "Run as one process of a clustered hub; the others connect to this address",
        HelpName = "HOST:PORT",
    };

    private static readonly Option<string[]> Members = new("--cluster-member")
    {
        Description = "Address of a cluster process; repeat for each, including this one, in the same order everywhere. The first one forms the cluster",
        HelpName = "HOST:PORT",
        Arity = ArgumentArity.OneOrMore,
        AllowMultipleArgumentsPerToken = false,
    };

    private static readonly Option<string?> Dns = new("--cluster-dns")
    {
        Description = "Discover cluster processes by resolving this DNS name; all use the port of --cluster",
        HelpName = "NAME",
    };

    private static readonly Option<string?> Kubernetes = new("--cluster-kubernetes")
    {
        Description = "Discover cluster processes with this Kubernetes label selector, such as app=pigeon-hub",
        HelpName = "SELECTOR",
    };

    private static readonly Option<int?> Quorum = CliOptions.Number(
        "--cluster-quorum", 1, 100, "processes",
        "Number of discovered processes required to form the cluster: more than half of all [default: 2]");

    private static readonly Option<FileInfo?> Certificate = CliOptions.File(
        "--cluster-certificate", "PEM file with this process's certificate and private key, for TLS between the processes; reloaded when it changes");

    private static readonly Option<FileInfo?> Authority = CliOptions.File(
        "--cluster-ca", "PEM file with one or more certificate authorities that the cluster trusts; reloaded when it changes");

    /// <summary>The options to add to the verb.</summary>
    public static IReadOnlyList<Option> Options { get; } = [Address, Members, Dns, Kubernetes, Quorum, Certificate, Authority];

    /// <summary>Reads the cluster options; null for a single-process hub.</summary>
    /// <exception cref="CliException">An option requires a missing option, or conflicts with another.</exception>
    public static HubClusterOptions? Read(ParseResult parsed)
    {
        FileInfo? certificate = parsed.GetValue(Certificate), authority = parsed.GetValue(Authority);
        if (parsed.GetValue(Address) is not { } address)
        {
            return Options.Skip(1).FirstOrDefault(option => parsed.GetResult(option) is not null) is { } orphan
                ? throw Refuse($"{orphan.Name} applies only to a clustered hub: add --cluster HOST:PORT")
                : null;
        }

        if (certificate is null != authority is null)
            throw Refuse($"{(certificate is null ? Authority : Certificate).Name} needs {(certificate is null ? Certificate : Authority).Name} too");
        Option[] sources = [.. ((Option[])[Members, Dns, Kubernetes]).Where(option => parsed.GetResult(option) is not null)];
        if (sources.Length > 1)
            throw Refuse($"{sources[0].Name} and {sources[1].Name} cannot be used together");
        if (parsed.GetValue(Quorum) is not null && (sources.Length == 0 || sources[0] == Members))
            throw Refuse($"{Quorum.Name} applies only to discovery: add {Dns.Name} or {Kubernetes.Name}, or omit it");
        HubClusterOptions all = new()
        {
            Address = address,
            Members = parsed.GetValue(Members) ?? [],
            Discovery = parsed.GetValue(Dns) is not null ? new DnsDiscovery()
                : parsed.GetValue(Kubernetes) is not null ? CreateKubernetesDiscovery()
                : null,
            Service = parsed.GetValue(Dns) ?? parsed.GetValue(Kubernetes) ?? "",
            CertificateFile = certificate?.FullName,
            AuthorityFile = authority?.FullName,
        };
        return parsed.GetValue(Quorum) is { } quorum ? all with { Quorum = quorum } : all;
    }

    private static KubernetesDiscovery CreateKubernetesDiscovery()
    {
        try
        {
            return new();
        }
        catch (ConfigurationException refused)
        {
            throw Refuse($"{Kubernetes.Name}: {refused.Message}");
        }
    }

    private static CliException Refuse(string text) => new(ExitCodes.UsageError, Printable.Of($"pigeon hub: {text}"));
}
