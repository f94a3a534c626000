using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Dashboard.Assets;

namespace PeerPigeon.Dashboard.Security;

/// <summary>The static error and token login pages for requests that are refused. They use no scripts.</summary>
internal static class GatePages
{
    public static Task WriteAsync(HttpContext http, int status, string title, string text) =>
        WriteHtmlAsync(http, status, title, $"<p>{Safe(text)}</p>");

    public static Task NotFoundAsync(HttpContext http) =>
        WriteHtmlAsync(http, StatusCodes.Status404NotFound, "Page not found", """<p>This page does not exist. <a href="./">Back to the start</a></p>""");

    /// <param name="page">The page to return to, below the dashboard's base.</param>
    public static Task AskAsync(HttpContext http, string page, bool wrong) => WriteHtmlAsync(
        http, StatusCodes.Status401Unauthorized, "Token required",
        $"""
        <p>This dashboard requires a token. Ask its operator for it.</p>
        <form method="post" action="token">
          <input type="hidden" name="page" value="{Safe(page)}">
          <label for="token">Token</label>
          <input id="token" name="token" type="password" autocomplete="current-password" required autofocus>
          {(wrong ? "<p class=\"bad\" role=\"alert\">Incorrect token.</p>" : "")}
          <button class="primary">Open</button>
        </form>
        """);

    private static Task WriteHtmlAsync(HttpContext http, int status, string title, string body)
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = "text/html; charset=utf-8";
        http.Response.Headers.CacheControl = "no-store";
        return http.Response.WriteAsync(
            $"""
            <!DOCTYPE html>
            <html lang="en">
            <meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
            <base href="{Safe(PageBase.Of(http.Request))}">
            <title>{Safe(title)} · PeerPigeon</title>
            <link rel="icon" href="{EmbeddedAssets.Url("icon.svg")}"><link rel="stylesheet" href="{EmbeddedAssets.Url("dashboard.css")}">
            <body class="gate"><main><h1>{Safe(title)}</h1>{body}</main></body>
            </html>
            """,
            http.RequestAborted);
    }

    private static string Safe(string text) => HtmlEncoder.Default.Encode(text);
}
