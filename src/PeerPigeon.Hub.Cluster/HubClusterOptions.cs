using System.Security.Cryptography.X509Certificates;
using Akka.Discovery;

namespace PeerPigeon.Hub.Cluster;

/// <summary>How a process with a hub and an actor system of its own finds the other processes of that hub.</summary>
public sealed record HubClusterOptions
{
    /// <summary>Where the others reach this process, as <c>HOST:PORT</c>. It listens there too.</summary>
    public required string Address { get; init; }

    /// <summary>
    /// Processes of this hub, as <c>HOST:PORT</c>; this one may be among them. All should have the same list: where none of them is there,
    /// the first one begins. Empty: this process begins, or has a configuration that says whom it joins.
    /// </summary>
    /// <remarks>
    /// If the first one started a second hub because it could not reach the others, the actor systems of the smaller hub terminate once the two
    /// are in contact. Start the <see cref="HubServer"/> again when its <see cref="HubServer.System"/> has terminated, and it joins the other hub.
    /// </remarks>
    public IReadOnlyList<string> Members { get; init; } = [];

    /// <summary>
    /// Finds the other processes, in place of <see cref="Members"/>: a <see cref="DnsDiscovery"/>, a <see cref="KubernetesDiscovery"/>, or any other of
    /// Akka.Discovery. All that it finds in the end belong to one hub; it may miss some for a while. Where it finds no port, it is that of
    /// <see cref="Address"/>.
    /// </summary>
    public ServiceDiscovery? Discovery { get; init; }

    /// <summary>What <see cref="Discovery"/> looks up: a name for DNS, labels of pods such as <c>app=pigeon-hub</c> for Kubernetes.</summary>
    public string Service { get; init; } = "";

    /// <summary>
    /// With <see cref="Discovery"/>: how many processes have to hear each other before they begin a hub. If it is more than half of all, two hubs cannot
    /// begin, whatever the network does.
    /// </summary>
    public int Quorum { get; init; } = 2;

    /// <summary>For how long they have to hear the same ones before they do.</summary>
    internal TimeSpan Settle { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The certificate of this process, with its key. The others have to show one of the same authority.</summary>
    public X509Certificate2? Certificate { get; init; }

    /// <summary>Who has signed the certificates of all processes.</summary>
    public X509Certificate2? Authority { get; init; }

    /// <summary>
    /// A PEM file with the certificate of this process and its key, in place of <see cref="Certificate"/>. It is read again every 10 s, and new
    /// connections use a renewed certificate without a restart.
    /// </summary>
    public string? CertificateFile { get; init; }

    /// <summary>
    /// A PEM file with the trusted authorities, in place of <see cref="Authority"/>: one, or the old and the new one while it is being replaced. It
    /// is read together with <see cref="CertificateFile"/>.
    /// </summary>
    public string? AuthorityFile { get; init; }

    /// <summary>How often the two files are read.</summary>
    internal TimeSpan ReloadEvery { get; init; } = TimeSpan.FromSeconds(10);
}
