namespace PeerPigeon.Protocol;

/// <summary>The member <c>sig</c> of a frame, which 1.1.3 relays untouched, and of a record of the DHT.</summary>
/// <param name="Key">The origin's or publisher's SubjectPublicKeyInfo, base64url.</param>
/// <param name="Value">ECDSA P-256 with SHA-256 over <see cref="GossipFrame.SignedBytes"/> or
/// <see cref="DhtRecord.SignedBytes"/>, r and s of 32 bytes each, base64url.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FrameSignature(string Key, string Value)
{
    private static readonly MemberNames Names = new("key", "value", "tree", "leaf", "path");

    /// <summary>Where the frame stands among those that share the signature, which then covers the root of a <see cref="SignatureTree"/>.</summary>
    /// <value>Null: the signature is the frame's own.</value>
    public TreePlace? Place { get; init; }

    /// <summary>Reads the member; null if it is absent or not of our form, for then the frame is simply unsigned.</summary>
    /// <param name="value">The member.</param>
    /// <param name="mayShare">Whether others may have the same signature. Records have one each: they outlive those written with them.</param>
    internal static FrameSignature? Read(RawJson value, bool mayShare = false)
    {
        if (value.Kind != RawJsonKind.Object)
            return null;
        var members = new MemberReader(value, Names, stackalloc JsonSlice[Names.Count]);
        bool isShared = mayShare && members.Raw("value").IsAbsent;
        var signature = new FrameSignature(members.Key("key"), members.Key(isShared ? "tree" : "value"))
        {
            Place = isShared ? new(members.Int("leaf"), members.Text("path", TreePlace.MostText)) : null,
        };
        return members.Done(out _) ? signature : null;
    }

    /// <summary>Writes the member and says where its value stands.</summary>
    internal JsonSlice Write(ref JsonOutput output)
    {
        output.Name("sig"u8);
        int start = output.Written.Length;
        output.Open('{');
        output.Text("key"u8, Key);
        if (Place is null)
            output.Text("value"u8, Value);
        else
        {
            // Whoever does not know the tree finds no "value", and takes the frame for unsigned, not for forged.
            output.Text("tree"u8, Value);
            output.Integer("leaf"u8, Place.Leaf);
            output.Text("path"u8, Place.Path);
        }

        output.Close('}');
        return new(start, output.Written.Length - start, RawJsonKind.Object, Escaped: false);
    }
}
