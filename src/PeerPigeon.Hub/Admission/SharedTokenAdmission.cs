using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace PeerPigeon.Hub;

/// <summary>An admission check that admits clients with a shared bearer token to the hub and to all its networks.</summary>
internal sealed class SharedTokenAdmission : IHubAdmission
{
    private const string Scheme = "Bearer ";

    private static readonly HubVerdict NoToken = HubVerdict.Unknown(
        "this hub requires a token; pass it with --hub-token-file FILE or MeshOptions.HubToken, as the header Authorization: Bearer TOKEN, "
        + $"or in a browser as {QueryToken.Parameter}=TOKEN in the hub's URL");

    private static readonly HubVerdict WrongToken = HubVerdict.Unknown("the token is not valid for this hub; ask its operator for the current one");

    private readonly ImmutableArray<byte[]> _hashes;

    /// <param name="tokens">One token, or several during a rotation.</param>
    public SharedTokenAdmission(IEnumerable<string> tokens)
    {
        _hashes = [.. tokens.Select(static token => Hash(Checked(token)))];
        if (_hashes.IsEmpty)
            throw new ArgumentException("no token is configured, so no client could use the hub; specify at least one", nameof(tokens));
    }

    public ValueTask<HubVerdict> AdmitAsync(HttpContext http, HubVisitor visitor, CancellationToken stop)
    {
        string given = http.Request.Headers.Authorization.ToString();
        return new(!given.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) ? NoToken
            : IsValid(Hash(given[Scheme.Length..].Trim())) ? HubVerdict.Admitted
            : WrongToken);
    }

    // Compares with every hash in constant time, to prevent timing attacks.
    private bool IsValid(byte[] given)
    {
        var found = false;
        foreach (byte[] hash in _hashes)
            found |= CryptographicOperations.FixedTimeEquals(hash, given);
        return found;
    }

    private static string Checked(string token) => token.Length < HubAdmissionExtensions.MinTokenLength
        ? throw new ArgumentException(
            $"a token of {token.Length} characters is too short; it must have at least {HubAdmissionExtensions.MinTokenLength}", nameof(token))
        : token.All(static c => c is > ' ' and < '\x7f') ? token
        : throw new ArgumentException("a token with white space or non-ASCII characters cannot be sent in a header; use letters and digits", nameof(token));

    // Hashes have the same length for any input, so the comparison does not leak a token's length.
    private static byte[] Hash(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));
}
