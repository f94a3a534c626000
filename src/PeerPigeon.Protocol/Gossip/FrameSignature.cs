namespace PeerPigeon.Protocol;

/// <summary>The <c>sig</c> field of a gossip frame or DHT record. Legacy peers forward it unchanged in frames.</summary>
/// <param name="Key">The origin's or publisher's SubjectPublicKeyInfo, base64url.</param>
/// <param name="Value">ECDSA P-256 with SHA-256 over <see cref="GossipFrame.SignedBytes"/> or
/// <see cref="DhtRecord.SignedBytes"/>, r and s of 32 bytes each, base64url.</param>
internal sealed record FrameSignature(string Key, string Value)
{
    private static readonly JsonFieldNames Names = new("key", "value", "tree", "leaf", "path");

    // The frames of a batch repeat its key and its signature.
    [ThreadStatic]
    private static FrameSignature? _previous;

    /// <summary>The frame's position in a batch that shares one signature over the root of a <see cref="SignatureTree"/>.</summary>
    /// <value>Null: the signature is the frame's own.</value>
    public TreePlace? Place { get; init; }

    /// <summary>Parses the field; null if it is absent or in an unknown form, in which case the frame counts as unsigned.</summary>
    /// <param name="mayShare">Whether a batch signature is allowed. Records have their own, because they outlive the rest of a batch.</param>
    internal static FrameSignature? Read(RawJson value, bool mayShare = false)
    {
        if (value.Kind != RawJsonKind.Object)
            return null;
        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        bool isShared = mayShare && fields.Raw("value").IsAbsent;
        var signature = new FrameSignature(fields.Key("key", _previous?.Key), fields.Key(isShared ? "tree" : "value", _previous?.Value))
        {
            Place = isShared ? new(fields.Int("leaf"), fields.Text("path", TreePlace.MaxPathLength)) : null,
        };
        if (!fields.Done(out _))
            return null;
        _previous = signature;
        return signature;
    }

    /// <summary>Writes the field and returns the location of its value.</summary>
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
            // A peer without batch signature support finds no "value", and treats the frame as unsigned rather than forged.
            output.Text("tree"u8, Value);
            output.Integer("leaf"u8, Place.Leaf);
            output.Text("path"u8, Place.Path);
        }

        output.Close('}');
        return new(start, output.Written.Length - start, RawJsonKind.Object, Escaped: false);
    }
}
