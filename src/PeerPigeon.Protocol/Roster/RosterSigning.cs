using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>Keeps the signatures and derived keys of managed networks apart, by purpose and by network.</summary>
internal static class RosterSigning
{
    /// <param name="purpose">A fixed word.</param>
    /// <param name="root">The id of the network's recovery key.</param>
    /// <param name="data">What is signed, or what a key is derived for.</param>
    public static byte[] Bytes(string purpose, PeerId root, ReadOnlySpan<byte> data) =>
        [.. Encoding.ASCII.GetBytes($"peerpigeon-roster/1 {purpose}\n{root.ToLowerCase()}\n"), .. data];
}
