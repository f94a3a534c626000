namespace PeerPigeon.Protocol;

// Streams between native peers (capability streams/1). A transfer is such a stream: unlike one of 1.1.3 it outlives its link.
internal abstract partial record LinkControl
{
    /// <summary>A frame about one transfer.</summary>
    /// <param name="Id">Random, chosen by the sender.</param>
    internal abstract record Transfer(string Id) : LinkControl
    {
        /// <summary>The number of bytes that a sender may be ahead of the reader.</summary>
        public const int WindowBytes = 4 << 20;

        private protected void Begin(ref JsonOutput output, string kind)
        {
            output.Text("kind"u8, kind);
            output.Text("stream"u8, Id);
        }
    }

    /// <summary>Begins a transfer, or continues it on this link.</summary>
    internal sealed record TransferOpen(string Id, string? Name, string? MimeType, long? Size) : Transfer(Id)
    {
        /// <summary>Whether the sender can seek. It then waits for the receiver to report which part it already has.</summary>
        public bool IsRestartable { get; init; }

        /// <summary>Whether the sender no longer has the beginning, so that a receiver which does not know the id has to refuse.</summary>
        public bool Continues { get; init; }

        /// <summary>Whether both sides compute the SHA-256 of the content.</summary>
        public bool HasChecksum { get; init; }

        private protected override void Write(ref JsonOutput output)
        {
            Begin(ref output, "transfer-open");
            output.Text("name"u8, Name);
            output.Text("mimeType"u8, MimeType);
            output.Integer("size"u8, Size);
            output.Boolean("restartable"u8, IsRestartable ? true : null);
            output.Boolean("continues"u8, Continues ? true : null);
            output.Boolean("checksum"u8, HasChecksum ? true : null);
        }
    }

    /// <summary>The receiver has the bytes before an offset.</summary>
    /// <param name="Offset">The offset at which to resume.</param>
    /// <param name="Sha256">The hash of those bytes, if they are left from another transfer: the sender compares them with its own.</param>
    internal sealed record TransferAccept(string Id, long Offset, string? Sha256) : Transfer(Id)
    {
        private protected override void Write(ref JsonOutput output)
        {
            Begin(ref output, "transfer-accept");
            output.Integer("offset"u8, Offset);
            output.Text("sha256"u8, Sha256);
        }
    }

    /// <summary>The next binary frame holds the bytes from an offset on.</summary>
    internal sealed record TransferData(string Id, long Offset) : Transfer(Id)
    {
        private protected override void Write(ref JsonOutput output)
        {
            Begin(ref output, "transfer-data");
            output.Integer("offset"u8, Offset);
        }
    }

    /// <summary>The receiver's application has read the bytes before an offset.</summary>
    internal sealed record TransferAck(string Id, long Offset) : Transfer(Id)
    {
        private protected override void Write(ref JsonOutput output)
        {
            Begin(ref output, "transfer-ack");
            output.Integer("offset"u8, Offset);
        }
    }

    /// <summary>All bytes were sent.</summary>
    internal sealed record TransferEnd(string Id, long Size, string? Sha256) : Transfer(Id)
    {
        private protected override void Write(ref JsonOutput output)
        {
            Begin(ref output, "transfer-end");
            output.Integer("size"u8, Size);
            output.Text("sha256"u8, Sha256);
        }
    }

    /// <summary>The receiver confirms the whole content.</summary>
    internal sealed record TransferDone(string Id, string? Sha256) : Transfer(Id)
    {
        private protected override void Write(ref JsonOutput output)
        {
            Begin(ref output, "transfer-done");
            output.Text("sha256"u8, Sha256);
        }
    }

    /// <summary>Either side aborts the transfer.</summary>
    internal sealed record TransferAbort(string Id, string Reason) : Transfer(Id)
    {
        private protected override void Write(ref JsonOutput output)
        {
            Begin(ref output, "transfer-abort");
            output.Text("reason"u8, Reason.Length > ProtocolLimits.MaxTextLength ? Reason[..ProtocolLimits.MaxTextLength] : Reason);
        }
    }

    private static Transfer? ReadTransfer(string kind, ref JsonFieldReader fields)
    {
        if (!kind.StartsWith("transfer-", StringComparison.Ordinal))
            return null;
        const int MaxText = ProtocolLimits.MaxTextLength;
        string id = fields.NonEmptyText("stream", ProtocolLimits.MaxNameLength);
        string? sha256 = fields.OptionalText("sha256", 64);
        return kind switch
        {
            "transfer-data" => new TransferData(id, fields.Integer("offset", 0)),
            "transfer-ack" => new TransferAck(id, fields.Integer("offset", 0)),
            "transfer-open" => new TransferOpen(
                id, fields.OptionalText("name", MaxText), fields.OptionalText("mimeType", MaxText), fields.OptionalInteger("size", 0))
            {
                IsRestartable = fields.IsTrue("restartable"), Continues = fields.IsTrue("continues"), HasChecksum = fields.IsTrue("checksum"),
            },
            "transfer-accept" => new TransferAccept(id, fields.Integer("offset", 0), sha256),
            "transfer-end" => new TransferEnd(id, fields.Integer("size", 0), sha256),
            "transfer-done" => new TransferDone(id, sha256),
            "transfer-abort" => new TransferAbort(id, fields.Text("reason", MaxText)),
            _ => null,
        };
    }
}
