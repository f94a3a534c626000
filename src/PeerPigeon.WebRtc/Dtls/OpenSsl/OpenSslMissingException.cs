namespace PeerPigeon.WebRtc;

/// <summary><see cref="DtlsProvider.OpenSsl"/> was requested, and the machine has no OpenSSL 3 or later.</summary>
public sealed class OpenSslMissingException : Exception
{
    private const string Remedy =
        "Set peerpigeon.webrtc.dtls (RtcOptions.Dtls) to auto or managed, which need no OpenSSL. Or install OpenSSL 3 (apt install libssl3, "
        + $"brew install openssl@3); {OpenSslLibraries.DirectoryVariable} names its directory.";

    /// <summary>Creates an exception whose message contains only the remedy.</summary>
    public OpenSslMissingException()
        : base(Remedy)
    {
    }

    /// <param name="missing">What is missing, as a sentence without a final period.</param>
    public OpenSslMissingException(string missing)
        : base($"{missing}. {Remedy}")
    {
    }

    /// <param name="missing">What is missing, as a sentence without a final period.</param>
    /// <param name="innerException">The underlying error.</param>
    public OpenSslMissingException(string missing, Exception innerException)
        : base($"{missing}. {Remedy}", innerException)
    {
    }
}
