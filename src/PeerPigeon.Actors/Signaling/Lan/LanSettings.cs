using System.Collections.Immutable;
using Akka.Configuration;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Signaling;

/// <summary>The settings under <c>peerpigeon.lan</c>, of a mesh that uses LAN discovery.</summary>
internal sealed record LanSettings(int Port, ImmutableArray<string> Interfaces)
{
    /// <summary>Why LAN discovery cannot be used with a hub that needs a token, in a network that has neither a key nor a secret.</summary>
    public const string BypassesToken = "LAN discovery would admit anyone in the LAN who knows the network's name, without the hub's token; "
        + "give the members a NetworkKey (--network-key-file) or a NetworkSecret (--network-secret-file)";

    /// <summary>Returns null if LAN discovery is off.</summary>
    /// <exception cref="ConfigurationException">A value is out of range, or the options do not allow LAN discovery.</exception>
    public static LanSettings? Read(SettingsReader read, PeerOptions options)
    {
        LanSettings settings = new(read.Count("lan.port", 0, ushort.MaxValue), read.Texts("lan.interfaces"));
        if (!(options.LanDiscovery ?? read.Switch("lan.enabled")))
            return null;
        return Validate(options) is { } error ? throw new ConfigurationException($"peerpigeon.lan.enabled: {error}") : settings;
    }

    /// <summary>Why a mesh with these options cannot use LAN discovery; null if it can.</summary>
    public static string? Validate(PeerOptions options)
    {
        bool hasToken = options.HubToken is not null || options.HubTokenProvider is not null || options.Hubs.Any(HasToken);
        return options.PeerId is not null ? "members in a LAN must prove their ids, and an explicit id has no key; omit PeerId (--peer-id)"
            : hasToken && options is { NetworkKey: null, NetworkSecret: null, IsManaged: false } ? BypassesToken
            : null;
    }

    /// <summary>Whether a hub's URL has a token.</summary>
    public static bool HasToken(Uri hub) => !ReferenceEquals(HubAddress.WithoutToken(hub), hub);
}
