using System.Collections.Immutable;
using Akka.Configuration;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The settings for which bridged messages a mesh accepts: <c>peerpigeon.bridge.accept</c> and <c>.secrets</c>.</summary>
/// <remarks>Not a record, because the generated <c>ToString</c> would reveal the secrets.</remarks>
internal sealed class BridgeAcceptance
{
    private readonly int _remembered;
    private readonly TimeSpan _rememberedFor;

    private BridgeAcceptance(SettingsReader read)
    {
        Accept = read.OneOf<BridgeAccept>("bridge.accept");
        Secrets = ReadSecrets(read);
        _remembered = read.Count("bridge.remembered", 16, 10_000_000);
        _rememberedFor = read.Time("bridge.remembered-for");
    }

    /// <summary>Which bridged messages are delivered.</summary>
    public BridgeAccept Accept { get; }

    internal ImmutableSortedDictionary<NetworkName, string> Secrets { get; }

    internal static BridgeAcceptance Read(SettingsReader read) => new(read);

    internal BridgeAdmission Admission(PeerId self, MonotonicTime now) =>
        new(Accept, Secrets, self, new SeenFrames(_remembered, _rememberedFor, now));

    private static ImmutableSortedDictionary<NetworkName, string> ReadSecrets(SettingsReader read)
    {
        var secrets = ImmutableSortedDictionary.CreateBuilder<NetworkName, string>();
        foreach ((string name, string secret) in read.Entries("bridge.secrets"))
        {
            if (!NetworkName.TryParse(name, out NetworkName network, out string? error))
                throw new ConfigurationException($"peerpigeon.bridge.secrets contains an invalid network name: {error}");
            if (secret.Length < BridgeGrant.MinSecretLength)
            {
                throw new ConfigurationException(
                    $"peerpigeon.bridge.secrets has {secret.Length} characters for network '{network}'; "
                    + $"it must have at least {BridgeGrant.MinSecretLength}, so that it cannot be guessed");
            }

            secrets[network] = secret;
        }

        return secrets.ToImmutable();
    }
}
