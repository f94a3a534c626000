using Microsoft.AspNetCore.Mvc;
using PeerPigeon.Actors;

namespace Fleet;

/// <summary>The HTTP interfaces for the operator and the tills. They have no authentication, so they listen only on loopback.</summary>
internal static class Endpoints
{
    public static void MapEdge(this WebApplication app, Edge edge) => app
        .MapPost("/sales", async (Sale sale, CancellationToken cancel) => Results.Accepted(value: (await edge.SellAsync(sale, cancel)).MessageId))
        .AddEndpointFilter(ReportMeshErrorAsync);

    public static void MapOffice(this WebApplication app, Office office)
    {
        RouteGroupBuilder api = app.MapGroup("").AddEndpointFilter(ReportMeshErrorAsync);
        api.MapGet("/edges", () => office.OnlineEdges);
        api.MapGet("/readings", () => office.Readings);
        api.MapGet("/sales", ([FromServices] Ledger ledger) => ledger.Totals);
        api.MapGet("/status", (CancellationToken cancel) => office.AskAllAsync(cancel));
        api.MapGet("/status/{edge}", (string edge, CancellationToken cancel) => office.AskAsync(edge, cancel));
        api.MapPut("/settings", (FleetSettings settings, CancellationToken cancel) => office.ConfigureAsync(settings, cancel));
        api.MapPost("/commands/{edge}", async (string edge, ShowText command, CancellationToken cancel) =>
            Results.Accepted(value: (await office.CommandAsync(edge, command, cancel)).MessageId));
        api.MapPut("/firmware/{edge}", (string edge, Stream image, CancellationToken cancel) => office.SendFirmwareAsync(edge, image, cancel))
            .WithMetadata(new DisableRequestSizeLimitAttribute());
    }

    private static async ValueTask<object?> ReportMeshErrorAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        try
        {
            return await next(context);
        }
        catch (MeshException error)
        {
            return Results.Problem(error.Message, title: error.Code, statusCode: error.Code switch
            {
                MeshErrors.BadName or MeshErrors.BadContent => StatusCodes.Status400BadRequest,
                MeshErrors.UnknownPeer => StatusCodes.Status404NotFound,
                _ => StatusCodes.Status503ServiceUnavailable,
            });
        }
    }
}
