using Microsoft.AspNetCore.Http;

namespace PeerPigeon.Dashboard.Security;

/// <summary>Sets the Content Security Policy and other security headers on dashboard responses.</summary>
internal static class SecurityHeaders
{
    /// <summary>Allows only same-origin scripts and styles, nothing inline, and no framing.</summary>
    /// <param name="connect">The value of <c>connect-src</c>.</param>
    public static void Set(HttpResponse response, string connect)
    {
        response.Headers.ContentSecurityPolicy =
            $"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src {connect}; base-uri 'self'; form-action 'self'; frame-ancestors 'none'";
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers["Referrer-Policy"] = "same-origin";       // with no-referrer, browsers send "Origin: null" with the token form
        response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
        response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
    }
}
