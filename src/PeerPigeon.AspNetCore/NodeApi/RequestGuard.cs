using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Wraps API requests with the access check and the body size limit, and converts exceptions to problem documents.</summary>
internal sealed class RequestGuard(NodeAccess access, TimeProvider time)
{
    // Up to 16 MiB of an oversized body are read and discarded, because a client that is disconnected while writing never sees the error.
    private const int MaxDiscardedBytes = 16 << 20;

    /// <inheritdoc cref="NodeAccess.Policy" />
    public string? Policy => access.Policy;

    /// <summary>Serves a request, or writes a problem document.</summary>
    /// <param name="isPage">Whether a link on another site may lead here.</param>
    public async Task RunAsync(HttpContext http, RequestDelegate serve, bool isPage = true)
    {
        // Responses contain content from other peers, which browsers must not sniff as another type.
        http.Response.Headers.XContentTypeOptions = "nosniff";

        // The web server waits for open requests. One that used up the host's timeout would leave none for the services and the mesh.
        TimeSpan hostTimeout = http.RequestServices.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        using StopDeadline? deadline = hostTimeout > TimeSpan.Zero ? new(http, hostTimeout / 2, time) : null;
        try
        {
            access.Check(http, isPage);
            if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body)
                body.MaxRequestBodySize = MaxBytesFor(http) + MaxDiscardedBytes;
            await serve(http);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected.
        }
        catch (BadHttpRequestException refused)
        {
            bool tooLarge = refused.StatusCode == StatusCodes.Status413PayloadTooLarge;
            await Problems.WriteProblemAsync(
                http, tooLarge ? MeshErrors.TooLarge : MeshErrors.BadCommand, tooLarge ? TooLarge(http) : refused.Message, refused.StatusCode);
        }
        catch (Exception fault)
        {
            (string code, string message) = Faults.Describe(fault);
            await Problems.WriteProblemAsync(http, code, message);
        }
    }

    /// <summary>The whole body.</summary>
    /// <param name="heap">Refuses a body that outgrows the free memory; null for no such check.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.TooLarge"/>, whatever the server allows, or <see cref="MeshErrors.Busy"/>.</exception>
    public static async Task<byte[]> ReadBodyAsync(HttpContext http, HeapGuard? heap = null)
    {
        int limit = MaxBytesFor(http);
        using MemoryStream body = new();
        var buffer = new byte[16_384];
        long length = 0;
        while (length <= limit + MaxDiscardedBytes
            && await http.Request.Body.ReadAsync(buffer, http.RequestAborted) is > 0 and var read)
        {
            length += read;
            if (length > limit || http.Request.ContentLength > limit)
                continue;
            if (length > body.Capacity)
                heap?.Require(length);
            body.Write(buffer, 0, read);
        }

        if (length > limit)
            throw new MeshException(MeshErrors.TooLarge, TooLarge(http));

        // A file that an editor has saved may begin with a byte-order mark.
        ReadOnlySpan<byte> json = body.GetBuffer().AsSpan(0, (int)length);
        return json[(json.StartsWith(Encoding.UTF8.Preamble) ? Encoding.UTF8.Preamble.Length : 0)..].ToArray();
    }

    /// <summary>Converts a body to one JSON value for the mesh, without a tree.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadContent"/>: the body is not valid JSON.</exception>
    public static JToken ParseValue(byte[] body)
    {
        if (!Utf8.IsValid(body))
            throw new MeshException(MeshErrors.BadContent, "the body is not UTF-8; send one JSON value in UTF-8");
        try
        {
            return JsonText.Validate(body).ToContent();
        }
        catch (FormatException refused)
        {
            throw new MeshException(MeshErrors.BadContent, $"the body cannot be stored: {refused.Message}");
        }
    }

    // By the route's pattern, because the request's path may begin with a room or a route group.
    private static int MaxBytesFor(HttpContext http)
    {
        string pattern = http.GetEndpoint()?.Metadata.GetMetadata<ApiRoute>()?.Path ?? "";
        bool isDocument = pattern.Contains("/api/storage", StringComparison.Ordinal)
            || (HttpMethods.IsPut(http.Request.Method) && pattern.Contains("/api/counters", StringComparison.Ordinal));
        return isDocument ? DocumentEntry.MaxDocumentBytes : NodeApiEndpoints.MaxBodyBytes;
    }

    private static string TooLarge(HttpContext http) => $"the body exceeds {MaxBytesFor(http)} bytes; split it";
}
