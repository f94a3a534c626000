using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Members;

/// <summary>Encodes and decodes the profile in an announcement. In a private network it is encrypted, and bound to its member.</summary>
internal sealed class ProfileEncryption(NetworkCipher? cipher)
{
    public RawJson Write(MemberProfile profile, PeerId member) => cipher?.Seal(profile.ToJson(), AssociatedData(member)) ?? profile.ToJson();

    /// <returns>Null if the profile is absent, malformed or encrypted with an unknown key.</returns>
    public MemberProfile? Read(RawJson json, PeerId member)
    {
        if (json.Kind != RawJsonKind.Object)
            return null;
        if (cipher is not null && !cipher.TryOpen(json, AssociatedData(member), out json))
            return null;

        return MemberProfile.TryRead(json, out MemberProfile? profile) ? profile : null;
    }

    private static string AssociatedData(PeerIdentity member) => $"profile\n{member}";
}
