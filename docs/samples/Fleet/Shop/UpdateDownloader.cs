using System.Net;
using System.Security.Cryptography;
using PeerPigeon.Actors;

namespace Fleet;

/// <summary>Downloads the current update from any office. After an outage or a restart, it continues where it was interrupted.</summary>
internal sealed class UpdateDownloader(IPeerPigeonMesh mesh, IHttpClientFactory clients, FleetSettings settings, ILogger<UpdateDownloader> logger)
    : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // A failure is logged and retried, because it must not stop the tills.
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            TimeSpan delay = Interval;
            try
            {
                await UpdateAsync(stoppingToken);
            }
            catch (Exception error)
            {
                stoppingToken.ThrowIfCancellationRequested();
                delay = settings.RetryDelay;
                logger.LogWarning(error, "The update failed, and is tried again in {Delay}", delay);
            }

            await Task.Delay(delay, stoppingToken);
        }
    }

    private async Task UpdateAsync(CancellationToken stop)
    {
        // This reads the shop's own copy of the document, so it costs no traffic.
        await mesh.Roster.WaitUntilAdmittedAsync(stop);
        if (await mesh.Storage.GetAsync<Update>(Update.DocumentName, new() { Space = DocumentSpace.Shared }, stop) is not { } update)
            return;

        string complete = Path.Combine(settings.UpdatesPath, update.GetFileName()), partial = $"{complete}.partial";
        if (!File.Exists(complete))
        {
            await DownloadAsync(update, partial, stop);
            File.Move(partial, complete);
        }

        foreach (string outdated in Directory.GetFiles(settings.UpdatesPath).Where(file => file != complete))
            File.Delete(outdated);
    }

    private async Task DownloadAsync(Update update, string path, CancellationToken stop)
    {
        await using FileStream file = File.Open(path, FileMode.OpenOrCreate);
        if (file.Length < update.Length)
        {
            using HttpClient office = clients.CreateClient("office");
            using HttpRequestMessage request = new(HttpMethod.Get, $"updates/{update.GetFileName()}");
            request.Headers.Range = new(from: file.Length, to: null);
            using HttpResponseMessage response = await office.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
            file.Position = response.EnsureSuccessStatusCode().StatusCode is HttpStatusCode.PartialContent ? file.Length : 0;
            await response.Content.CopyToAsync(file, stop);
        }

        file.Flush(flushToDisk: true);
        file.Position = 0;
        if (!(await SHA256.HashDataAsync(file, stop)).SequenceEqual(update.Sha256))
        {
            file.SetLength(0);
            throw new InvalidDataException($"the download of update {update.GetFileName()} is damaged, and starts again");
        }
    }
}
