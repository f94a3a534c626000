using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace PeerPigeon.AspNetCore;

/// <summary>Serves the npm package to pages without a bundler, which load SignalR with a script element.</summary>
/// <remarks>Its modules are joined into one, so that a page cannot get parts of two versions during a deployment.</remarks>
internal static class ClientModule
{
    private const string Preamble =
        "const { signalR } = globalThis; if (!signalR) throw new Error('load signalr.min.js of @microsoft/signalr before this module');";

    private static readonly byte[] Bytes = Load();
    private static readonly EntityTagHeaderValue Tag = new($"\"{Convert.ToHexString(SHA256.HashData(Bytes))}\"");

    public static Task ServeAsync(HttpContext http)
    {
        // A browser revalidates it, so that a deployment takes effect. It is public code, and a page of an allowed origin must be able to import it.
        http.Response.Headers.CacheControl = "no-cache";
        http.Response.Headers.AccessControlAllowOrigin = "*";
        return Results.Bytes(Bytes, "text/javascript; charset=utf-8", entityTag: Tag).ExecuteAsync(http);
    }

    private static byte[] Load()
    {
        IEnumerable<string> modules = typeof(ClientModule).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith("pages/", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);
        IEnumerable<string> lines = modules.SelectMany(ReadLines).Where(line => !RefersToModule(line));
        return Encoding.UTF8.GetBytes(string.Join('\n', lines.Prepend(Preamble)));
    }

    private static bool RefersToModule(string line) =>
        line.StartsWith("import ", StringComparison.Ordinal) || line.StartsWith("export {", StringComparison.Ordinal);

    private static string[] ReadLines(string resource)
    {
        using StreamReader module = new(typeof(ClientModule).Assembly.GetManifestResourceStream(resource)!);
        return module.ReadToEnd().Split('\n');
    }
}
